- object:
    &service {
      apiVersion: v1,
      kind: Service,
      metadata: { name: s },
      spec: { selector: { a: b }, ports: [{ port: 80 }] },
    }
  at: spec
  cases:
    name that starts with a digit: { /metadata.name: 1s }
    two ports without names: { ports.1: { port: 81 } }
    one port twice: { ports: [{ name: a, port: 80 }, { name: b, port: 80 }] }
    one port for two protocols: { ports: [{ name: a, port: 80 }, { name: b, port: 80, protocol: UDP }] }
    node port on a cluster IP: { ports.0.nodePort: 30080 }
    headless without ports: { clusterIP: None, ports: null }
    headless without a selector: { clusterIP: None, selector: null }
    headless load balancer: { clusterIP: None, type: LoadBalancer }
    None beside an address: { clusterIP: None, clusterIPs: [None, 10.96.0.5] }
    addresses without the first: { clusterIPs: [10.96.0.5] }
    two addresses of one family: { clusterIP: 10.96.0.5, clusterIPs: [10.96.0.5, 10.96.0.6] }
    dual stack required: { ipFamilyPolicy: RequireDualStack }
    dual stack preferred: { ipFamilyPolicy: PreferDualStack }
    external name with an address: { type: ExternalName, externalName: a.b, clusterIP: 10.96.0.5 }
    external name with a final dot: { type: ExternalName, externalName: a.b. }
    external policy on a cluster IP: { externalTrafficPolicy: Local }
    external policy with external IPs: { externalTrafficPolicy: Local, externalIPs: [192.0.2.1] }
    multicast external IP: { externalIPs: [224.0.0.1] }
    health check port without a local policy: { type: LoadBalancer, healthCheckNodePort: 30081 }
    source ranges on a cluster IP: { loadBalancerSourceRanges: [10.0.0.0/8] }
    source ranges as an annotation on a cluster IP:
      { /metadata.annotations: { service.beta.kubernetes.io/load-balancer-source-ranges: 10.0.0.0/8 } }
    bad source ranges as an annotation:
      {
        type: LoadBalancer,
        /metadata.annotations: { service.beta.kubernetes.io/load-balancer-source-ranges: "10.0.0.0/8, a" },
      }
    source range with host bits: { type: LoadBalancer, loadBalancerSourceRanges: [10.0.0.1/8] }
    class on a node port: { type: NodePort, loadBalancerClass: a.io/b }
    topology annotations that disagree:
      {
        /metadata.annotations:
          { service.kubernetes.io/topology-mode: Auto, service.kubernetes.io/topology-aware-hints: Disabled },
      }
    affinity without a timeout: { sessionAffinity: ClientIP }
    timeout without affinity: { sessionAffinityConfig: { clientIP: { timeoutSeconds: 5 } } }

- object:
    {
      apiVersion: v1,
      kind: Endpoints,
      metadata: { name: e },
      subsets: [{ addresses: [{ ip: 10.0.0.1 }], ports: [{ port: 80 }] }],
    }
  at: subsets.0
  cases:
    multicast address: { addresses.0.ip: 224.0.0.1 }
    loopback address: { addresses.0.ip: 127.0.0.1 }
    address with leading zeros: { addresses.0.ip: 10.0.0.01 }
    two ports without names: { ports.1: { port: 81 } }
    no addresses: { addresses: null }

- object:
    {
      apiVersion: discovery.k8s.io/v1,
      kind: EndpointSlice,
      metadata: { name: e },
      addressType: IPv4,
      endpoints: [{ addresses: [10.0.0.1] }],
    }
  cases:
    IPv6 address among IPv4: { endpoints.0.addresses: ["fd00::1"] }
    IPv4 address among IPv6: { addressType: IPv6 }
    domain of one segment: { addressType: FQDN, endpoints.0.addresses: [a] }
    domain: { addressType: FQDN, endpoints.0.addresses: [a.b.] }
    too many endpoints: { endpoints: !times [1001, { addresses: [10.0.0.1] }] }
    too many addresses: { endpoints.0.addresses: !times [101, 10.0.0.1] }
    two ports without names: { ports: [{ port: 1 }, { port: 2 }] }
    one zone hint twice: { endpoints.0.hints.forZones: [{ name: a }, { name: a }] }
    too many zone hints: { endpoints.0.hints.forZones: !times [9, { name: a }] }
    one node hint twice: { endpoints.0.hints.forNodes: [{ name: a }, { name: a }] }
    bad node hint: { endpoints.0.hints.forNodes: [{ name: A_ }] }

- object:
    &ingress {
      apiVersion: networking.k8s.io/v1,
      kind: Ingress,
      metadata: { name: i },
      spec:
        {
          ingressClassName: a,
          rules:
            [
              {
                host: a.b,
                http:
                  { paths: [{ path: /, pathType: Prefix, backend: { service: { name: s, port: { number: 80 } } } }] },
              },
            ],
        },
    }
  at: spec
  cases:
    class annotation against the field: { /metadata.annotations: { kubernetes.io/ingress.class: b } }
    class annotation like the field: { /metadata.annotations: { kubernetes.io/ingress.class: a } }
    wildcard host: { rules.0.host: "*.a.b" }
    wildcard inside a host: { rules.0.host: "a.*.b" }
    wildcard alone: { tls: [{ hosts: ["*"] }] }
    address as a host: { rules.0.host: 10.0.0.1 }
    port by name and number: { rules.0.http.paths.0.backend.service.port.name: a }
    service and resource: { rules.0.http.paths.0.backend.resource: { kind: K, name: n } }
    service name that starts with a digit: { rules.0.http.paths.0.backend.service.name: 1s }
    prefix with two slashes: { rules.0.http.paths.0.path: /a//b }
    free path with two slashes:
      { rules.0.http.paths.0.path: /a//b, rules.0.http.paths.0.pathType: ImplementationSpecific }
    neither rules nor a backend: { rules: null }

- object: { <<: *ingress, metadata: { name: stored } }
  update: ""
  cases:
    class annotation against the field: { metadata.annotations: { kubernetes.io/ingress.class: b } }

- object:
    {
      apiVersion: networking.k8s.io/v1,
      kind: IngressClass,
      metadata: { name: c },
      spec: { controller: a.io/b, parameters: { kind: K, name: n } },
    }
  at: spec
  cases:
    namespace scope without a namespace: { parameters.scope: Namespace }
    cluster scope with a namespace: { parameters.namespace: n }
    namespace scope: { parameters.scope: Namespace, parameters.namespace: n }
    unknown scope: { parameters.scope: Other }
    parameters without a name: { parameters.name: "" }
    parameters of a bad group: { parameters.apiGroup: A_ }
    long controller name: { controller: !repeat [63, a.b/] }

- object: { apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: { name: n }, spec: { podSelector: {} } }
  at: spec
  cases:
    range backwards: { ingress: [{ ports: [{ port: 81, endPort: 80 }] }] }
    range from a name: { ingress: [{ ports: [{ port: a, endPort: 80 }] }] }
    range without a start: { ingress: [{ ports: [{ endPort: 80 }] }] }
    exception outside its block: { egress: [{ to: [{ ipBlock: { cidr: 10.0.0.0/8, except: [11.0.0.0/16] } }] }] }
    block with host bits: { egress: [{ to: [{ ipBlock: { cidr: 10.0.0.1/8 } }] }] }
    block beside a selector: { egress: [{ to: [{ ipBlock: { cidr: 10.0.0.0/8 }, podSelector: {} }] }] }
    egress implies its type: { egress: [{}] }

- object: { apiVersion: networking.k8s.io/v1, kind: ServiceCIDR, metadata: { name: c }, spec: { cidrs: [10.0.0.0/24] } }
  cases:
    two ranges of one family: { spec.cidrs.1: 10.1.0.0/24 }
    ranges of both families: { spec.cidrs.1: "fd00::/112" }

- object:
    {
      apiVersion: networking.k8s.io/v1,
      kind: IPAddress,
      metadata: { name: 10.0.0.9 },
      spec: { parentRef: { resource: services, name: s } },
    }
  cases:
    parent without a name: { spec.parentRef.name: "" }
    parent with a slash: { spec.parentRef.resource: a/b }
