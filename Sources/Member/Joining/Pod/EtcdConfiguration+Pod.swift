import CommandLine
import EtcdBase
import MemberFlags
import Pods

extension EtcdConfiguration {
    /// The flags with the scheme that the pod has chosen. A member without TLS also gets the certificates, because its peers may change to TLS.
    func withGeneratedCertificates(_ pod: PodSettings) -> EtcdConfiguration {
        guard let certificates = pod.peerCertificates else { return self }
        var flags: EtcdConfiguration = self
        flags.advertisePeerURLs = [pod.peerURL]
        flags.initialCluster = [Member(name: name, peerURLs: [pod.peerURL])]
        flags.listenPeerURLs = listenPeerURLs.map { pod.url($0, usingTLS: pod.peerURL.isTLS) }
        flags.peerSecurity.identity = certificates.identity
        flags.peerSecurity.authoritiesFile = certificates.authoritiesFile
        flags.peerSecurity.requiresClientCertificate = true
        // Only members have a certificate of this CA. The check would fail wherever a service mesh or NAT changes the source address.
        flags.peerSecurity.checksClientAddress = false
        return flags
    }
}
