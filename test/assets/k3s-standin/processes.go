package main

import (
	"bytes"
	"fmt"
	"log"
	"os"
	"os/exec"
	"os/signal"
	"sync"
	"syscall"
)

// reap is what the first process does: it starts this program again and collects whatever ends.
func reap() int {
	child := exec.Command("/proc/self/exe", os.Args[1:]...)
	child.Stdout, child.Stderr = os.Stdout, os.Stderr
	check(child.Start())
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGTERM, syscall.SIGINT)
	go func() { child.Process.Signal(<-signals) }()
	for {
		var status syscall.WaitStatus
		if pid, err := syscall.Wait4(-1, &status, 0, nil); err == nil && pid == child.Process.Pid {
			return status.ExitStatus() & 0xff
		}
	}
}

// start runs a program whose end is the end of all.
func start(name string, args ...string) {
	log.Printf("Running %s", name)
	command := exec.Command(name, args...)
	command.Stdout = &prefixed{name: name}
	command.Stderr = command.Stdout
	check(command.Start())
	go func() { log.Fatalf("%s ended: %v", name, command.Wait()) }()
}

func run(name string, args ...string) {
	if output, err := exec.Command(name, args...).CombinedOutput(); err != nil {
		log.Fatalf("%s: %v: %s", name, err, output)
	}
}

type prefixed struct {
	name string
	rest []byte
}

var output sync.Mutex

func (p *prefixed) Write(b []byte) (int, error) {
	output.Lock()
	defer output.Unlock()
	p.rest = append(p.rest, b...)
	for {
		line, rest, found := bytes.Cut(p.rest, []byte("\n"))
		if !found {
			return len(b), nil
		}
		fmt.Fprintf(os.Stderr, "%s: %s\n", p.name, line)
		p.rest = rest
	}
}
