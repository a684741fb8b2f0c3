import EtcdBase
import EtcdNetwork
import EtcdSystem

/// The CAs of a cluster that `etcd-admin init` has founded, with their keys. There are two during a rotation, and members trust both.
///
/// Every member takes a stage before any member takes the next one, so two members always trust each other.
package struct MachineAuthorities: Sendable, Equatable {
    package enum Stage: String, Sendable, CaseIterable {
        /// The new CA is trusted, and the old one signs.
        case introduced
        /// The new CA signs, and the old one is still trusted.
        case switched
        /// There is one CA.
        case settled

        fileprivate var rank: Int { Self.allCases.firstIndex(of: self) ?? 0 }
    }

    /// The page of the peer port to which a rotation sends each stage. Nobody can fetch the keys from there.
    package static let path: String = "/machine/authorities"

    package let stage: Stage
    /// The oldest is first.
    private let all: [KeyedCertificate]

    package var newest: KeyedCertificate { all[all.count - 1] }
    package var signer: KeyedCertificate { stage == .introduced ? all[0] : newest }
    /// The contents of `ca.pem`.
    package var certificatesText: String { all.map(\.certificateText).joined() }
    package var text: String { "stage: \(stage.rawValue)\n" + all.map(\.text).joined() }

    private init(_ stage: Stage, _ all: [KeyedCertificate]) { (self.stage, self.all) = (stage, all) }

    package init(only authority: KeyedCertificate) { self.init(.settled, [authority]) }

    package init(text: String, source: String) throws(TLSError) {
        let all: [KeyedCertificate] = try KeyedCertificate.all(in: text, source: source)
        guard let stage = [String: String](labelledIn: text)["stage"].flatMap(Stage.init), all.count == (stage == .settled ? 1 : 2) else {
            throw TLSError("\(source) is damaged: it lacks a CA's certificate, its key, or the line with the stage. Copy it from another member")
        }
        self.init(stage, all)
    }

    /// Requires that there is one CA.
    package func introducing(_ authority: KeyedCertificate) -> MachineAuthorities {
        precondition(stage == .settled)
        return MachineAuthorities(.introduced, all + [authority])
    }

    /// Nil if no rotation is under way.
    package var next: MachineAuthorities? {
        switch stage {
        case .introduced: MachineAuthorities(.switched, all)
        case .switched: MachineAuthorities(only: newest)
        case .settled: nil
        }
    }

    /// What a member that has these CAs keeps when it is sent `other`. Nil if that belongs to another rotation. A repeated stage changes nothing.
    package func updated(by other: MachineAuthorities) -> MachineAuthorities? {
        if other.newest == newest { return other.stage.rank > stage.rank ? other : self }
        if other.stage == .settled, other.newest == all[0] { return self }
        return stage == .settled && other.stage == .introduced && other.all[0] == newest ? other : nil
    }

    /// Whether the text is an earlier `ca.pem` of this cluster.
    package func continues(_ text: [UInt8]) -> Bool {
        let blocks: [String] = PEMSection.all(in: text).map(\.text)
        return blocks.count <= 2 && blocks.contains(where: all.map(\.certificateText).contains)
    }
}
