image: app:1
# The annotations that script a simulated pod.
podAnnotations: {}
