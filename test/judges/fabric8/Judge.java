import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.ConfigMapBuilder;
import io.fabric8.kubernetes.api.model.apps.DeploymentBuilder;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.informers.ResourceEventHandler;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** The fabric8 client with its defaults, which watch over WebSocket. Prints what it sees, one line for each step. */
public class Judge {
  public static void main(String[] args) throws Exception {
    try (var client = new KubernetesClientBuilder().build()) {
      System.out.println("major " + client.getKubernetesVersion().getMajor());
      var maps = client.configMaps().inNamespace("default");
      var events = new LinkedBlockingQueue<String>();
      maps.withLabel("judge", "java").inform(new ResourceEventHandler<ConfigMap>() {
        public void onAdd(ConfigMap map) { events.add("ADDED " + map.getData().get("step")); }
        public void onUpdate(ConfigMap old, ConfigMap map) { events.add("MODIFIED " + map.getData().get("step")); }
        public void onDelete(ConfigMap map, boolean unknown) { events.add("DELETED " + map.getData().get("step")); }
      });
      maps.resource(configMap("created")).create();
      System.out.println("listed " + maps.withLabel("judge", "java").list().getItems().size());
      maps.withName("java").edit(map -> map.edit().addToData("step", "patched").build());
      maps.resource(configMap("applied")).forceConflicts().serverSideApply();
      maps.withName("java").delete();
      for (int i = 0; i < 4; i++) System.out.println(events.poll(20, TimeUnit.SECONDS));

      var deployment = client.apps().deployments().inNamespace("default").resource(new DeploymentBuilder()
          .withNewMetadata().withName("java").endMetadata()
          .withNewSpec().withReplicas(2).withNewSelector().addToMatchLabels("app", "java").endSelector()
          .withNewTemplate().withNewMetadata().addToLabels("app", "java").endMetadata()
          .withNewSpec().addNewContainer().withName("main").withImage("registry.k8s.io/pause:3.10").endContainer()
          .endSpec().endTemplate().endSpec().build());
      deployment.create();
      System.out.println("ready " + deployment.waitUntilReady(1, TimeUnit.MINUTES).getStatus().getReadyReplicas());
    }
  }

  private static ConfigMap configMap(String step) {
    return new ConfigMapBuilder()
        .withNewMetadata().withName("java").addToLabels("judge", "java").endMetadata()
        .addToData("step", step).build();
  }
}
