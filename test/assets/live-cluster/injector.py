"""A mutating webhook that adds a sidecar to each pod. It takes a few seconds to start, as a service mesh's does."""
import base64
import json
import ssl
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

SIDECAR = {"name": "sidecar", "image": "busybox:1.35", "command": ["sleep", "3600"]}
PATCH = base64.b64encode(json.dumps([{"op": "add", "path": "/spec/containers/-", "value": SIDECAR}]).encode()).decode()


class Injector(BaseHTTPRequestHandler):
    def do_POST(self):
        review = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        review["response"] = {"uid": review.pop("request")["uid"], "allowed": True, "patchType": "JSONPatch", "patch": PATCH}
        body = json.dumps(review).encode()
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


time.sleep(3)
context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain("/injector/tls.pem")
server = ThreadingHTTPServer(("", 8443), Injector)
server.socket = context.wrap_socket(server.socket, server_side=True)
server.serve_forever()
