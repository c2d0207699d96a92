// Prints how many seconds envtest takes to start.
package main

import (
	"fmt"
	"log"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/envtest"
)

func main() {
	environment, began := &envtest.Environment{}, time.Now()
	if _, err := environment.Start(); err != nil {
		log.Fatal(err)
	}
	fmt.Println(time.Since(began).Seconds())
	if err := environment.Stop(); err != nil {
		log.Fatal(err)
	}
}
