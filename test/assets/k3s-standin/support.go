package main

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"time"
)

type object = map[string]any
type call func(method, path string, body []byte) ([]byte, error)

func client(kubeconfig []byte) call {
	var c struct {
		Clusters []struct {
			Cluster struct {
				Server string
				CA     []byte `json:"certificate-authority-data"`
			}
		}
		Users []struct {
			User struct {
				Cert []byte `json:"client-certificate-data"`
				Key  []byte `json:"client-key-data"`
			}
		}
	}
	check(json.Unmarshal(kubeconfig, &c))
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(c.Clusters[0].Cluster.CA)
	pair := must(tls.X509KeyPair(c.Users[0].User.Cert, c.Users[0].User.Key))
	web := &http.Client{Timeout: 30 * time.Second, Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots, Certificates: []tls.Certificate{pair}}}}
	return func(method, path string, body []byte) ([]byte, error) {
		request := must(http.NewRequest(method, c.Clusters[0].Cluster.Server+path, bytes.NewReader(body)))
		request.Header.Set("Content-Type", "application/apply-patch+yaml")
		response, err := web.Do(request)
		if err != nil {
			return nil, err
		}
		defer response.Body.Close()
		content, err := io.ReadAll(response.Body)
		if err == nil && response.StatusCode > 299 {
			err = fmt.Errorf("%s: %.300s", response.Status, content)
		}
		return content, err
	}
}

func await(what string, done func() error) {
	for began, said := time.Now(), time.Now(); ; time.Sleep(100 * time.Millisecond) {
		err := done()
		if err == nil {
			log.Printf("%s: after %.1f s", what, time.Since(began).Seconds())
			return
		}
		if time.Since(said) > 10*time.Second {
			said = time.Now()
			log.Printf("waiting for %s: %v", what, err)
		}
	}
}

// address of this pod: that of the interface which leads out.
func address() string {
	for _, each := range must(must(net.InterfaceByName("eth0")).Addrs()) {
		if ip := each.(*net.IPNet).IP; ip.To4() != nil {
			return ip.String()
		}
	}
	log.Fatal("eth0 has no IPv4 address")
	return ""
}

func nth(cidr string, n byte) string {
	_, network, err := net.ParseCIDR(cidr)
	check(err)
	ip := network.IP.To4()
	ip[3] += n
	return ip.String()
}

func dashes(values []string) (all []string) {
	for _, value := range values {
		all = append(all, "--"+value)
	}
	return all
}

func write(file string, content []byte, mode os.FileMode) {
	check(os.MkdirAll(filepath.Dir(file), 0o755))
	check(os.WriteFile(file, content, mode))
	check(os.Chmod(file, mode))
}

func read(file string) []byte { return must(os.ReadFile(file)) }
func asJSON(value any) []byte { return must(json.Marshal(value)) }
func hostname() string        { return must(os.Hostname()) }
func or(value, other string) string {
	if value == "" {
		return other
	}
	return value
}
func check(err error) {
	if err != nil {
		log.Output(2, err.Error())
		os.Exit(1)
	}
}
func must[T any](value T, err error) T { check(err); return value }
