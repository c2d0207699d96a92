package main

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"strings"
	"time"
)

type authority struct {
	file string
	cert *x509.Certificate
	key  any
}

func tlsFile(name string) string { return filepath.Join(*dataDir, "server/tls", name) }

// given takes over an authority that is there, or makes it.
func given(name string) *authority {
	file := tlsFile(name)
	if _, err := os.Stat(file + ".crt"); errors.Is(err, os.ErrNotExist) {
		self := &authority{}
		self.sign(file, &x509.Certificate{Subject: pkix.Name{CommonName: "k3s-" + filepath.Base(name)}, IsCA: true, BasicConstraintsValid: true,
			KeyUsage: x509.KeyUsageDigitalSignature | x509.KeyUsageKeyEncipherment | x509.KeyUsageCertSign})
	}
	pair := must(tls.LoadX509KeyPair(file+".crt", file+".key"))
	return &authority{file + ".crt", must(x509.ParseCertificate(pair.Certificate[0])), pair.PrivateKey}
}

// sign writes FILE.crt and FILE.key; without an authority it signs itself.
func (a *authority) sign(file string, cert *x509.Certificate) string {
	key := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	cert.SerialNumber = must(rand.Int(rand.Reader, big.NewInt(1<<62)))
	cert.NotBefore, cert.NotAfter = time.Now().Add(-time.Hour), time.Now().AddDate(1, 0, 0)
	if cert.KeyUsage == 0 {
		cert.KeyUsage = x509.KeyUsageDigitalSignature | x509.KeyUsageKeyEncipherment
	}
	parent, signer := a.cert, a.key
	if parent == nil {
		parent, signer = cert, key
	}
	der := must(x509.CreateCertificate(rand.Reader, cert, parent, key.Public(), signer))
	write(file+".crt", encode("CERTIFICATE", der), 0o644)
	write(file+".key", encode("PRIVATE KEY", must(x509.MarshalPKCS8PrivateKey(key))), 0o600)
	return file
}

func (a *authority) client(name string, groups ...string) string {
	return a.sign(tlsFile("client-"+strings.NewReplacer(":", "-").Replace(name)), &x509.Certificate{
		Subject: pkix.Name{CommonName: name, Organization: groups}, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}})
}

func (a *authority) serving(file, name string, names []string) string {
	cert := &x509.Certificate{Subject: pkix.Name{CommonName: name}, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}}
	for _, each := range names {
		if ip := net.ParseIP(each); ip != nil {
			cert.IPAddresses = append(cert.IPAddresses, ip)
		} else {
			cert.DNSNames = append(cert.DNSNames, each)
		}
	}
	return a.sign(file, cert)
}

func encode(kind string, der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})
}

// config makes a kubeconfig; JSON is YAML.
func config(server string, ca, cert, key []byte) []byte {
	return asJSON(object{"apiVersion": "v1", "kind": "Config", "current-context": "default",
		"clusters": []object{{"name": "default", "cluster": object{"server": server, "certificate-authority-data": ca}}},
		"users":    []object{{"name": "default", "user": object{"client-certificate-data": cert, "client-key-data": key}}},
		"contexts": []object{{"name": "default", "context": object{"cluster": "default", "user": "default"}}}})
}
