import Membership

/// Whether upstream etcd would start on this member's directory and take writes. The status, `doctor` and the alerts all show this.
package enum RollbackOutlook {
    case possible(Version)
    /// The texts continue the sentence.
    case atRisk(Version, String)
    case notPossible(String)

    package var text: String {
        switch self {
        case .possible(let version): "possible, to etcd \(version.major).\(version.minor)"
        case .atRisk(let version, let caveat): "\(Self.possible(version).text), \(caveat)"
        case .notPossible(let reason): "not possible\(reason)"
        }
    }

    package var risk: Int {
        switch self {
        case .possible: 0
        case .atRisk: 1
        case .notPossible: 2
        }
    }
}
