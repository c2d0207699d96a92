colour: grey
hookImage: busybox:1.35
