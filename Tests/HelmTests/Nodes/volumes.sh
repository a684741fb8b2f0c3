# shellcheck shell=bash
# Part of node.sh: the storage classes, and the local volumes of each worker.
: "${state:?}"

storage_classes() {
    storage_class hostpath true
    storage_class local false
}

# storage_class NAME IS_DEFAULT
storage_class() {
    echo "---
{apiVersion: storage.k8s.io/v1, kind: StorageClass, provisioner: kubernetes.io/no-provisioner, volumeBindingMode: WaitForFirstConsumer,
 metadata: {name: $1, annotations: {storageclass.kubernetes.io/is-default-class: '$2'}}}"
}

create_volumes() {
    local folder=$state/workers/$1/lib/volumes
    mkdir "$folder"
    {
        volumes_of_class "$1" hostpath "${VOLUMES:-100}" 777
        volumes_of_class "$1" local 10 755
    } | kubectl create --validate=false -f - >/dev/null
    ln -s "$folder"/* "$state/volumes"
}

# volumes_of_class WORKER CLASS COUNT MODE: creates the folders, and prints the manifests.
volumes_of_class() {
    local name
    for name in $(seq -f "$2-%g-$1" "$3"); do
        mkdir -m "$4" "$state/workers/$1/lib/volumes/$name"
        echo "---
{apiVersion: v1, kind: PersistentVolume, metadata: {name: $name, labels: {worker: $1}}, spec: {storageClassName: $2, capacity: {storage: 100Gi},
 accessModes: [ReadWriteOnce, ReadWriteMany], ${2/path/Path}: {path: /var/lib/volumes/$name},
 nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [$1]}]}]}}}}"
    done
}

# Kubernetes keeps the object of a bound volume until its claim is deleted.
delete_volumes() {
    rm "$state/volumes/"*"-$1"
    kubectl delete --raw "/api/v1/persistentvolumes?labelSelector=worker=$1" >/dev/null
}
