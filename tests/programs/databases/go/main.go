// A competitor for a lease of Kubernetes, with the leader election of client-go. Prints "leading" when it has the
// lease, and "done" before it gives the lease back. The folder -mark is there while somebody leads: a second leader
// fails to make it.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/go-logr/logr"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	coordinationv1 "k8s.io/client-go/kubernetes/typed/coordination/v1"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/tools/leaderelection"
	"k8s.io/client-go/tools/leaderelection/resourcelock"
	"k8s.io/klog/v2"
)

func main() {
	kubeconfig := flag.String("kubeconfig", "", "the file with the server and the user")
	namespace := flag.String("namespace", "default", "where the lease is")
	lease := flag.String("lease", "", "the name of the lease")
	identity := flag.String("identity", "go", "the holder")
	mark := flag.String("mark", "", "the folder that is there while somebody leads")
	turn := flag.Duration("turn", time.Hour, "how long to lead at a time")
	flag.Parse()
	klog.SetLogger(logr.Discard())

	config, err := clientcmd.BuildConfigFromFlags("", *kubeconfig)
	check(err)
	client, err := coordinationv1.NewForConfig(config)
	check(err)
	stop, _ := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	for stop.Err() == nil {
		election, cancel := context.WithCancel(context.Background())
		// While it leads, it gives the lease back after the work.
		stopWaiting := context.AfterFunc(stop, cancel)
		leaderelection.RunOrDie(election, leaderelection.LeaderElectionConfig{
			Lock: &resourcelock.LeaseLock{
				LeaseMeta:  metav1.ObjectMeta{Name: *lease, Namespace: *namespace},
				Client:     client,
				LockConfig: resourcelock.ResourceLockConfig{Identity: *identity},
			},
			LeaseDuration:   3 * time.Second,
			RenewDeadline:   2 * time.Second,
			RetryPeriod:     200 * time.Millisecond,
			ReleaseOnCancel: true,
			Callbacks: leaderelection.LeaderCallbacks{
				OnStartedLeading: func(leading context.Context) {
					stopWaiting()
					check(os.Mkdir(*mark, 0o700))
					fmt.Println("leading")
					select {
					case <-stop.Done():
					case <-leading.Done():
					case <-time.After(*turn):
					}
					check(os.Remove(*mark))
					fmt.Println("done")
					cancel()
				},
				OnStoppedLeading: func() {},
			},
		})
		// Others have a chance, too.
		time.Sleep(300 * time.Millisecond)
	}
}

func check(err error) {
	if err != nil {
		fmt.Println("failed:", err)
		os.Exit(1)
	}
}
