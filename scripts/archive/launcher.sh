#!/bin/sh
# Runs the command of this file's name with the Node.js of its archive.
kobe_launcher=$(readlink -f -- "$0") || exit
exec "${kobe_launcher%/*}/node/bin/node" "${kobe_launcher%/*}/bin/${kobe_launcher##*/}.js" "$@"
