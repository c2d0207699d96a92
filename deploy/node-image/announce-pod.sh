#!/bin/bash
# announce-pod.sh is the last network plugin of a pod. It tells Kobe the pod's address, and waits until the rules of the
# NetworkPolicies cover it (src/backends/embedded/container-node/network-policies/pod-server.ts).
set -euo pipefail
# The length of the input must be counted in bytes.
export LC_ALL=C

if [ "$CNI_COMMAND" = VERSION ]; then
  echo '{"cniVersion": "0.4.0", "supportedVersions": ["0.4.0"]}'
  exit
fi
input=$(cat)
exec 3<>"/dev/tcp/$(</run/kobe/pod-server)"
printf 'POST /%s/%s HTTP/1.0\r\nCNI-Args: %s\r\nContent-Length: %d\r\n\r\n%s' \
  "$CNI_COMMAND" "$CNI_CONTAINERID" "${CNI_ARGS:-}" "${#input}" "$input" >&3
response=$(cat <&3)
printf %s "${response#*$'\r\n\r'}"
[[ $response == 'HTTP/1.1 200 '* ]]
