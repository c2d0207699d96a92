image: busybox:1.35
ingress:
  host: chart.example
