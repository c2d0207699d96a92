package main

import (
	"crypto/tls"
	"encoding/json"
	"errors"
	"log"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"time"
)

// Member is what a node gets from its server.
type Member struct {
	ServerCA, ClientCA, Cert, Key, ServingCert, ServingKey, ProxyCert, ProxyKey []byte
	Server, DNS, Domain, ClusterCIDR                                            string
}

func member(serverCA, clientCA *authority, server, name, ip string) *Member {
	node, proxy := clientCA.client("system:node:"+name, "system:nodes"), clientCA.client("system:kube-proxy")
	serving := serverCA.serving(tlsFile("serving-kubelet-"+name), name, []string{name, ip, "127.0.0.1"})
	return &Member{read(serverCA.file), read(clientCA.file), read(node + ".crt"), read(node + ".key"), read(serving + ".crt"), read(serving + ".key"),
		read(proxy + ".crt"), read(proxy + ".key"), server, nth(*serviceCIDR, 10), *domain, *clusterCIDR}
}

func join() (m *Member) {
	if *serverURL == "" || *token == "" {
		log.Fatal("--server and --token are required")
	}
	// Like k3s with a short token, it trusts the authority that the server shows.
	insecure := &http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}
	await(*serverURL, func() error {
		request := must(http.NewRequest("GET", *serverURL+"/v1-k3s/member?"+url.Values{"name": {*nodeName}, "ip": {address()}}.Encode(), nil))
		request.SetBasicAuth("node", *token)
		response, err := insecure.Do(request)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		if response.StatusCode != 200 {
			return errors.New(response.Status)
		}
		return json.NewDecoder(response.Body).Decode(&m)
	})
	m.Server, *domain, *clusterCIDR = *serverURL, m.Domain, m.ClusterCIDR
	return m
}

var contained = make(chan struct{})

func containers() {
	write("/run/k3s/containerd.toml", []byte(`version = 2
disabled_plugins = ["io.containerd.internal.v1.opt"]
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "registry.k8s.io/pause:3.10"
  restrict_oom_score_adj = true
  cni = {bin_dir = "/usr/libexec/cni", conf_dir = "`+*dataDir+`/agent/etc/cni/net.d"}
`+registries()), 0o600)
	start("containerd", "--config", "/run/k3s/containerd.toml", "--address", socket, "--state", "/run/k3s/containerd", "--root", *dataDir+"/agent/containerd", "--log-level=warn")
	await("containerd", func() error { return exec.Command("ctr", "--address", socket, "version").Run() })
	for _, folder := range []string{images, *dataDir + "/agent/images"} {
		for _, archive := range must(filepath.Glob(folder + "/*.tar")) {
			run("ctr", "--address", socket, "--namespace=k8s.io", "images", "import", archive)
		}
	}
	close(contained)
}

func agent(m *Member) {
	dir := filepath.Join(*dataDir, "agent")
	file := func(name string, content []byte) string {
		write(filepath.Join(dir, name), content, 0o600)
		return filepath.Join(dir, name)
	}
	node := file("kubelet.kubeconfig", config(m.Server, m.ServerCA, m.Cert, m.Key))

	<-contained
	settings := object{"apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration",
		"authentication": object{"anonymous": object{"enabled": false}, "webhook": object{"enabled": true}, "x509": object{"clientCAFile": file("client-ca.crt", m.ClientCA)}},
		"authorization":  object{"mode": "Webhook"}, "tlsCertFile": file("serving-kubelet.crt", m.ServingCert), "tlsPrivateKeyFile": file("serving-kubelet.key", m.ServingKey),
		"containerRuntimeEndpoint": "unix://" + socket, "cgroupDriver": "cgroupfs", "kubeletCgroups": "/k3s", "failSwapOn": false,
		"clusterDNS": []string{m.DNS}, "clusterDomain": *domain, "resolvConf": resolver(dir), "serializeImagePulls": false, "oomScoreAdj": 0,
		"evictionHard": object{"imagefs.available": "5%", "nodefs.available": "5%"}, "imageGCHighThresholdPercent": 100}
	start("kubelet", append([]string{"--config", file("kubelet.yaml", asJSON(settings)), "--kubeconfig", node, "--hostname-override", *nodeName, "--node-ip", address(),
		"--runtime-cgroups=/k3s", "--register-with-taints", taints.String(), "--node-labels", labels.String()}, dashes(kubeletArgs)...)...)
	proxy := file("kube-proxy.kubeconfig", config(m.Server, m.ServerCA, m.ProxyCert, m.ProxyKey))
	start("kube-proxy", append([]string{"--kubeconfig", proxy, "--hostname-override", *nodeName,
		"--proxy-mode=iptables", "--cluster-cidr", *clusterCIDR, "--conntrack-max-per-core=0", "--conntrack-tcp-timeout-established=0s", "--conntrack-tcp-timeout-close-wait=0s"}, dashes(proxyArgs)...)...)
	network(client(read(proxy)), dir+"/etc/cni/net.d/10-pods.conflist")
}

// network stands for flannel: the pods of a node share a bridge, the nodes a vxlan.
func network(api call, conf string) {
	const tunnel = "flannel.1"
	exec.Command("ip", "link", "delete", tunnel).Run() // the network outlives a container of the pod
	run("ip", "link", "add", tunnel, "type", "vxlan", "id", "1", "dstport", "8472", "local", address())
	run("ip", "link", "set", tunnel, "up")
	rule := []string{"POSTROUTING", "-s", *clusterCIDR, "!", "-d", *clusterCIDR, "-j", "MASQUERADE"}
	if exec.Command("iptables", append([]string{"-t", "nat", "-C"}, rule...)...).Run() != nil {
		run("iptables", append([]string{"-t", "nat", "-A"}, rule...)...)
	}
	known := map[string]bool{}
	look := func() error {
		var all struct {
			Items []struct {
				Metadata struct{ Name string }
				Spec     struct{ PodCIDR string }
				Status   struct {
					Addresses []struct{ Type, Address string }
				}
			}
		}
		body, err := api("GET", "/api/v1/nodes", nil)
		if err == nil {
			err = json.Unmarshal(body, &all)
		}
		for _, node := range all.Items {
			cidr := node.Spec.PodCIDR
			if known[node.Metadata.Name+cidr] || cidr == "" || len(node.Status.Addresses) == 0 {
				continue
			}
			known[node.Metadata.Name+cidr] = true
			if node.Metadata.Name != *nodeName {
				run("bridge", "fdb", "append", "00:00:00:00:00:00", "dev", tunnel, "dst", node.Status.Addresses[0].Address)
				run("ip", "route", "replace", cidr, "via", nth(cidr, 0), "dev", tunnel, "onlink")
				continue
			}
			run("ip", "address", "add", nth(cidr, 0)+"/32", "dev", tunnel)
			write(conf, asJSON(object{"cniVersion": "0.4.0", "name": "cbr0", "plugins": []object{
				{"type": "bridge", "bridge": "cni0", "isGateway": true, "hairpinMode": true, "mtu": 1450, "ipam": object{"type": "host-local",
					"ranges": [][]object{{{"subnet": cidr}}}, "routes": []object{{"dst": "0.0.0.0/0"}}}},
				{"type": "portmap", "capabilities": object{"portMappings": true}}}}), 0o600)
		}
		if err == nil {
			_, err = os.Stat(conf)
		}
		return err
	}
	await("the pod network", look)
	go func() {
		for ; ; time.Sleep(5 * time.Second) {
			look()
		}
	}()
}
