image: {repository: registry.example.com/kobe}
publicUrl: https://kobe.example.com:30443
listenAddress: "::"
service: {type: NodePort}
tls: {source: offload}
auditLog: {enabled: false}
crds: {enabled: false}
admin: {enabled: false}
members: {enabled: false}
podDisruptionBudget: {enabled: false}
networkPolicy: {enabled: false}
