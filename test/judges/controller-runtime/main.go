// A controller-runtime manager as operators use it: leader election, a cached client, a custom resource with a finalizer
// and a status, and an owned Deployment. It prints one line for each step and exits with 1 at the first that fails.
package main

import (
	"context"
	"fmt"
	"log"
	"time"

	"github.com/go-logr/logr/funcr"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"
	metrics "sigs.k8s.io/controller-runtime/pkg/metrics/server"
)

const finalizer = "judges.example.org/cleanup"

var key = types.NamespacedName{Namespace: "default", Name: "managed"}

func newWidget() *unstructured.Unstructured {
	widget := &unstructured.Unstructured{}
	widget.SetAPIVersion("judges.example.org/v1")
	widget.SetKind("Widget")
	return widget
}

type reconciler struct{ client.Client }

func (r reconciler) Reconcile(ctx context.Context, request ctrl.Request) (ctrl.Result, error) {
	widget := newWidget()
	if err := r.Get(ctx, request.NamespacedName, widget); err != nil {
		return ctrl.Result{}, client.IgnoreNotFound(err)
	}
	if widget.GetDeletionTimestamp() != nil {
		controllerutil.RemoveFinalizer(widget, finalizer)
		return ctrl.Result{}, r.Update(ctx, widget)
	}
	if controllerutil.AddFinalizer(widget, finalizer) {
		return ctrl.Result{}, r.Update(ctx, widget)
	}
	deployment := &appsv1.Deployment{ObjectMeta: metav1.ObjectMeta{Namespace: request.Namespace, Name: request.Name}}
	_, err := controllerutil.CreateOrUpdate(ctx, r.Client, deployment, func() error {
		size, _, _ := unstructured.NestedInt64(widget.Object, "spec", "size")
		replicas := int32(size)
		deployment.Spec.Replicas = &replicas
		if deployment.CreationTimestamp.IsZero() {
			labels := map[string]string{"widget": request.Name}
			deployment.Spec.Selector = &metav1.LabelSelector{MatchLabels: labels}
			deployment.Spec.Template.Labels = labels
			deployment.Spec.Template.Spec.Containers = []corev1.Container{{Name: "main", Image: "registry.k8s.io/pause:3.10"}}
		}
		return ctrl.SetControllerReference(widget, deployment, r.Scheme())
	})
	if err != nil {
		return ctrl.Result{}, err
	}
	widget.Object["status"] = map[string]any{"ready": int64(deployment.Status.ReadyReplicas)}
	return ctrl.Result{}, r.Status().Update(ctx, widget)
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func until(ctx context.Context, step string, condition wait.ConditionWithContextFunc) {
	if err := wait.PollUntilContextTimeout(ctx, 50*time.Millisecond, time.Minute, true, condition); err != nil {
		log.Fatalf("%s: %v", step, err)
	}
	fmt.Println(step)
}

func main() {
	ctx := context.Background()
	ctrl.SetLogger(funcr.New(func(prefix, args string) { log.Println(prefix, args) }, funcr.Options{}))
	manager, err := ctrl.NewManager(ctrl.GetConfigOrDie(), ctrl.Options{
		LeaderElection: true, LeaderElectionID: "judge", LeaderElectionNamespace: key.Namespace,
		Metrics: metrics.Options{BindAddress: "0"},
	})
	must(err)
	api := manager.GetClient()
	must(ctrl.NewControllerManagedBy(manager).For(newWidget()).Owns(&appsv1.Deployment{}).Complete(reconciler{api}))
	go func() { must(manager.Start(ctx)) }()
	<-manager.Elected()
	fmt.Println("elected")

	widget := newWidget()
	for _, size := range []int64{2, 3} {
		widget = newWidget()
		widget.SetNamespace(key.Namespace)
		widget.SetName(key.Name)
		widget.Object["spec"] = map[string]any{"size": size}
		must(api.Apply(ctx, client.ApplyConfigurationFromUnstructured(widget), client.FieldOwner("judge")))
		until(ctx, fmt.Sprintf("ready %d", size), func(ctx context.Context) (bool, error) {
			err := api.Get(ctx, key, widget)
			ready, _, _ := unstructured.NestedInt64(widget.Object, "status", "ready")
			return ready == size, err
		})
	}
	deployment := &appsv1.Deployment{}
	must(api.Get(ctx, key, deployment))
	fmt.Println("generation", deployment.Generation)

	must(api.Delete(ctx, widget))
	until(ctx, "finalized and collected", func(ctx context.Context) (bool, error) {
		pods := &corev1.PodList{}
		err := api.List(ctx, pods, client.MatchingLabels{"widget": key.Name})
		return len(pods.Items) == 0 && apierrors.IsNotFound(api.Get(ctx, key, deployment)), err
	})
}
