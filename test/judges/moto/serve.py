"""moto on a free loopback port, with the behaviour of Auto Scaling that it lacks.

- An instance keeps the launch template version it started from; moto always reports the default version.
- While a group has the tag test/full=true, its launches fail with a scaling activity.
- The instance tag test/state overrides the lifecycle state. Instances in a Warmed state form the warm pool.
- A launch template version that does not exist is an error of the API, not of the server.
"""

import logging

from moto.autoscaling.models import FakeAutoScalingGroup, InstanceState
from moto.autoscaling.responses import AutoScalingResponse
from moto.core.responses import ActionResult
from moto.core.utils import utcnow
from moto.ec2.exceptions import EC2ClientError
from moto.ec2.models.launch_templates import LaunchTemplate
from moto.server import DomainDispatcherApplication, create_backend_app
from werkzeug.serving import make_server

moto_launch = FakeAutoScalingGroup.replace_autoscaling_group_instances
moto_template = InstanceState.launch_template.fget
moto_version = LaunchTemplate.get_version


def launch(group, count, tags):
    if any(tag["Key"] == "test/full" and tag["Value"] == "true" for tag in group.tags):
        message = "Insufficient capacity in eu-west-1a. Launching EC2 instance failed."
        group.failures = [{"StatusCode": "Failed", "StatusMessage": message, "StartTime": utcnow()}]
        return
    group.failures = []
    moto_launch(group, count, tags)
    for state in group.instance_states[-count:]:
        state.version = str(group.ec2_launch_template.get_version(group.launch_template_version).number)


def get_version(template, number):
    try:
        return moto_version(template, number)
    except IndexError:
        raise EC2ClientError("InvalidLaunchTemplateId.VersionNotFound", f"No version {number}")


def lifecycle_state(state):
    tags = {tag["key"]: tag["value"] for tag in state.instance.get_tags()}
    return tags.get("test/state", state.own_state)


def group_of(response):
    return response.autoscaling_backend.autoscaling_groups[response._get_param("AutoScalingGroupName")]


def describe_warm_pool(response):
    states = group_of(response).instance_states
    return ActionResult({"Instances": [state for state in states if state.lifecycle_state.startswith("Warmed:")]})


FakeAutoScalingGroup.failures = []
FakeAutoScalingGroup.replace_autoscaling_group_instances = launch
LaunchTemplate.get_version = get_version
InstanceState.launch_template = property(lambda state: {**moto_template(state), "Version": state.version})
InstanceState.lifecycle_state = property(lifecycle_state, lambda state, value: setattr(state, "own_state", value))
AutoScalingResponse.describe_warm_pool = describe_warm_pool
AutoScalingResponse.describe_scaling_activities = lambda response: ActionResult({"Activities": group_of(response).failures})

logging.getLogger("werkzeug").setLevel(logging.ERROR)
# One thread: moto has no locks.
server = make_server("127.0.0.1", 0, DomainDispatcherApplication(create_backend_app))
print(f"listening on http://127.0.0.1:{server.port}", flush=True)
server.serve_forever()
