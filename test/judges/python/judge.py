"""The official Python client, whose models reject an answer that lacks a required field. Prints one line for each step."""
from itertools import islice

from kubernetes import client, config, dynamic, watch

config.load_kube_config()
core, apps = client.CoreV1Api(), client.AppsV1Api()
SELECTED = {"namespace": "default", "label_selector": "judge=python"}
METADATA = {"name": "python", "labels": {"judge": "python"}}


def config_map(step):
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": METADATA, "data": {"step": step}}


print("major", client.VersionApi().get_code().major)
since = core.list_namespaced_config_map(**SELECTED).metadata.resource_version
core.create_namespaced_config_map("default", config_map("created"))
print("listed", len(core.list_namespaced_config_map(**SELECTED).items))
core.patch_namespaced_config_map("python", "default", {"data": {"step": "patched"}})
maps = dynamic.DynamicClient(client.ApiClient()).resources.get(api_version="v1", kind="ConfigMap")
maps.server_side_apply(body=config_map("applied"), namespace="default", field_manager="judge", force_conflicts=True)
core.delete_namespaced_config_map("python", "default")
events = watch.Watch().stream(core.list_namespaced_config_map, resource_version=since, timeout_seconds=20, **SELECTED)
for event in islice(events, 4):
    print(event["type"], event["object"].data["step"])

pod = {"containers": [{"name": "main", "image": "registry.k8s.io/pause:3.10"}]}
template = {"metadata": {"labels": METADATA["labels"]}, "spec": pod}
spec = {"replicas": 2, "selector": {"matchLabels": METADATA["labels"]}, "template": template}
apps.create_namespaced_deployment("default", {"metadata": METADATA, "spec": spec})
for event in watch.Watch().stream(apps.list_namespaced_deployment, timeout_seconds=60, **SELECTED):
    if event["object"].status.ready_replicas == 2:
        break
nodes = {node.metadata.name for node in core.list_node().items}
pods = core.list_namespaced_pod(**SELECTED).items
print("ready", sum(pod.spec.node_name in nodes and pod.status.container_statuses[0].ready for pod in pods))
