import Testing

@testable import EtcdSystem

struct ContainerVolumesTests {
    private let volumes = ContainerVolumes(
        mountInfo: """
            1 0 0:1 / / rw - overlay overlay rw
            2 1 0:2 / /proc rw - proc proc rw
            3 1 8:1 /var/lib/docker/volumes/\(String(repeating: "a", count: 64))/_data /etcd-data rw - ext4 /dev/sda1 rw
            4 1 8:1 /var/lib/docker/volumes/etcd/_data /var/lib/etcd rw - ext4 /dev/sda1 rw
            5 1 8:1 /srv/certificates /etc/etcd ro,relatime - ext4 /dev/sda1 rw
            """)

    @Test(arguments: ["/default.etcd", "/etcd-data/default.etcd"])
    func aDirectoryThatGoesWithTheContainerLeavesTheNamedVolumeUnused(directory: String) {
        #expect(volumes.unused(by: directory) == ["/var/lib/etcd"])
    }

    @Test(arguments: ["/var/lib/etcd", "/var/lib/etcd/data", "/var/lib"])
    func aDirectoryOnOrAroundTheVolumeUsesIt(directory: String) {
        #expect(volumes.unused(by: directory).isEmpty)
    }
}
