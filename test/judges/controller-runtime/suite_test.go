// An operator's test suite as kubebuilder lays it out. With USE_EXISTING_CLUSTER=true, envtest uses the cluster of KUBECONFIG.
package main

import (
	"context"
	"testing"
	"time"

	"github.com/go-logr/logr"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/wait"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/envtest"
	metrics "sigs.k8s.io/controller-runtime/pkg/metrics/server"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func eventually(t *testing.T, condition func() bool) {
	t.Helper()
	check(t, wait.PollUntilContextTimeout(t.Context(), 50*time.Millisecond, time.Minute, true,
		func(context.Context) (bool, error) { return condition(), nil }))
}

// Installs the CRDs, starts the manager and returns a client without a cache. The cleanup removes the CRDs again.
func startOperator(t *testing.T) client.Client {
	ctrl.SetLogger(logr.Discard())
	environment := &envtest.Environment{
		CRDDirectoryPaths:     []string{"../chart/crds"},
		ErrorIfCRDPathMissing: true,
		CRDInstallOptions:     envtest.CRDInstallOptions{CleanUpAfterUse: true, MaxTime: time.Minute},
	}
	config, err := environment.Start()
	check(t, err)
	t.Cleanup(func() { check(t, environment.Stop()) })

	manager, err := ctrl.NewManager(config, ctrl.Options{Metrics: metrics.Options{BindAddress: "0"}})
	check(t, err)
	check(t, ctrl.NewControllerManagedBy(manager).For(newWidget()).Owns(&appsv1.Deployment{}).Complete(reconciler{manager.GetClient()}))
	stopped := make(chan error, 1)
	go func() { stopped <- manager.Start(t.Context()) }()
	t.Cleanup(func() { check(t, <-stopped) })

	api, err := client.New(config, client.Options{})
	check(t, err)
	return api
}

func TestWidget(t *testing.T) {
	ctx, api := t.Context(), startOperator(t)
	namespace := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{GenerateName: "test-"}}
	check(t, api.Create(ctx, namespace))
	name := client.ObjectKey{Namespace: namespace.Name, Name: "sample"}
	widget := newWidget()
	widget.SetNamespace(name.Namespace)
	widget.SetName(name.Name)
	widget.Object["spec"] = map[string]any{"size": int64(2)}
	check(t, api.Create(ctx, widget))
	deployment := &appsv1.Deployment{}

	t.Run("owns a Deployment", func(t *testing.T) {
		eventually(t, func() bool { return api.Get(ctx, name, deployment) == nil && metav1.IsControlledBy(deployment, widget) })
	})
	t.Run("reports ready replicas", func(t *testing.T) {
		eventually(t, func() bool {
			check(t, api.Get(ctx, name, widget))
			ready, _, _ := unstructured.NestedInt64(widget.Object, "status", "ready")
			return ready == 2
		})
	})
	t.Run("recreates the Deployment", func(t *testing.T) {
		deleted := deployment.UID
		check(t, api.Delete(ctx, deployment))
		eventually(t, func() bool { return api.Get(ctx, name, deployment) == nil && deployment.UID != deleted })
	})
	t.Run("is finalized and collected", func(t *testing.T) {
		check(t, api.Delete(ctx, widget))
		eventually(t, func() bool {
			return apierrors.IsNotFound(api.Get(ctx, name, widget)) && apierrors.IsNotFound(api.Get(ctx, name, deployment))
		})
	})
	t.Run("leaves a namespace that can be deleted", func(t *testing.T) {
		check(t, api.Delete(ctx, namespace))
		eventually(t, func() bool { return apierrors.IsNotFound(api.Get(ctx, client.ObjectKeyFromObject(namespace), namespace)) })
	})
}
