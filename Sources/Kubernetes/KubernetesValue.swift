/// A value that the API server of Kubernetes has stored.
package struct KubernetesValue {}
