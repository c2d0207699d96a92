name: Lease a Kubernetes cluster
description: Leases a cluster from Kobe for the rest of the job, and releases it afterwards.
branding: { icon: box, color: blue }
inputs:
  endpoint:
    description: URL of your Kobe server. Default is the variable KOBE_ENDPOINT. Without either, a Kobe is started on the runner.
  require-endpoint:
    description: With true, a missing endpoint is an error, and no Kobe is started on the runner. Default is false.
  strict:
    description: With true, pods on a Kobe that is started on the runner wait where Kubernetes would not start them, and such a pod fails the job. With false, Kobe only warns. Default is true, unless the pool file sets strict.
  fail-on-no-effect:
    description: With true, a job fails if it has used a feature without effect in its embedded cluster, such as an unenforced NetworkPolicy. Default is false, which warns.
  pool-file:
    description: The file of an embedded ClusterPool for a Kobe that is started on the runner. Default is a pool with one node and no addons.
  containers:
    description: Experimental. With true, pods on a Kobe that is started on the runner really run, under its Docker or Podman. Default is false.
  kubernetes:
    description: Experimental. A version such as '1.38', in quotes. It implies containers, and runs Kubernetes' own control plane.
  nodes:
    description: With kubernetes, the number of nodes, of which the first is the control node. Default is 1.
  load:
    description: With containers or kubernetes, the images to load from Docker or Podman into the cluster, separated by commas or white space.
  pool:
    description: The pool to lease from. Default is the only pool that you may use.
  token:
    description: A bearer token. Default is the variable KOBE_TOKEN if KOBE_ENDPOINT is used, and otherwise the job's OIDC token.
  audience:
    description: The audience of the OIDC token. Default is kobe.
  ca:
    description: The CA of the server, as PEM or as the path of a file. Default is the variable KOBE_CA, else the system's CAs.
  ttl:
    description: How long the lease lasts before it is extended, such as 30m. Default is the pool's TTL.
  fresh:
    description: With true, accept only a cluster of the pool's current template. Default is false, which warns of an outdated one.
  wait-for-quota:
    description: With true, a job at its policy's limit of leases waits for one to end. Default is false, which fails it.
  wait-timeout:
    description: How long to wait for a cluster. Default is the pool's queue timeout.
  idle-timeout:
    description: How soon the lease ends if the runner is lost. Default is 2m.
  keep-on-failure:
    description: How long to keep the cluster if the job fails, such as 30m. Default is to release it.
  job-status:
    description: Tells the post step whether the job has failed. Do not set it.
    default: ${{ job.status }}
  matrix:
    description: Tells the jobs of a matrix apart in lists of leases. You need not set it.
    default: ${{ toJSON(matrix) }}
outputs:
  kubeconfig:
    description: Path of the kubeconfig, which is also in KUBECONFIG.
  lease-id:
    description: ID of the lease.
  cluster:
    description: Name of the cluster.
  url:
    description: Where the cluster's Ingresses are served. Empty unless the pool gives each lease a URL.
  host:
    description: The host name in that URL, for the rules of an Ingress.
runs:
  # GitHub's runners have no later Node.js for actions.
  using: node24
  main: action/generated/main.js
  post: action/generated/main.js
  post-if: always()
