# The node of `--containers`. Kobe builds it with Kubernetes' programs beside this file. BASE needs Debian 13 and Node.js 26.
ARG BASE=docker.io/library/node:26-trixie-slim
FROM ${BASE}
# Under Docker's userns-remap, a setuid mount would run as an unprivileged user.
RUN apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends \
      ca-certificates catatonit conntrack containerd containernetworking-plugins etcd-server iproute2 iptables mount netbase runc \
 && chmod u-s /usr/bin/mount /usr/bin/umount \
 && find /usr/lib/cni -type f ! -name ptp ! -name host-local ! -name portmap ! -name loopback -delete \
 && ln -s /usr/bin/announce-pod.sh /usr/lib/cni/ \
 && rm -rf /var/lib/apt/lists/* /var/cache/* /var/log/* /usr/bin/containerd-shim /usr/bin/containerd-shim-runc-v1
# The pause image needs no registry. The gate SchedulingProbe uses its second name.
RUN cd "$(mktemp -d)" && cp /usr/bin/catatonit pause && tar -cf layer.tar pause \
 && printf '{"os":"linux","architecture":"%s","config":{"Entrypoint":["/pause","-P"],"User":"65535:65535"},"rootfs":{"type":"layers","diff_ids":["sha256:%.64s"]}}' \
      "$(dpkg --print-architecture)" "$(sha256sum layer.tar)" >config.json \
 && echo '[{"Config":"config.json","Layers":["layer.tar"],"RepoTags":["localhost/pause:1","registry.k8s.io/pause:3.10"]}]' >manifest.json \
 && tar -cf /usr/share/pause.tar layer.tar config.json manifest.json && rm -r "$PWD"
COPY kube* announce-pod.sh start.sh /usr/bin/
ENTRYPOINT ["/usr/bin/start.sh"]
