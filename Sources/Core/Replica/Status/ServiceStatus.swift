import Safeguards
import StateMachine

/// Whether a member serves, and if not, why (ARCHITECTURE §6). `Replica.reviewStatus` alone changes it. The disk and the contact with a leader are beside it.
package enum ServiceStatus: String, Sendable, CaseIterable {
    /// It has not caught up since its start. Its store may be empty, and lack the users too.
    case starting
    case serving
    /// Its hash differs from a peer's, and no majority has said which is right.
    case contested
    /// Peers have other data, and this member's may not be the cluster's.
    case diverged
    /// Its database is lost, and the leader's has not come yet.
    case rebuilding
    /// It has not applied the takeover that it follows.
    case rejoining
    /// Another site has taken over.
    case shutOut = "shut-out"
    /// Another history has prevailed in any other way.
    case fenced

    init(_ restriction: SiteTracking.Restriction) {
        switch restriction {
        case .rejoining: self = .rejoining
        case .shutOut: self = .shutOut
        case .fenced: self = .fenced
        }
    }

    package enum RequestKind: Sendable, CaseIterable {
        /// It says nothing about the data. Whoever keeps the process alive must not end it while it waits.
        case control
        case peer
        case client
    }

    package enum Admission: Sendable, Equatable {
        case serve
        case wait
        case refuse(CallError)
    }

    package func admission(of kind: RequestKind) -> Admission {
        switch (self, kind) {
        case (_, .control), (.serving, _), (.starting, .peer), (.contested, .peer): .serve
        case (.starting, .client): .wait
        case (.contested, .client): .refuse(.dataContested)
        case (.diverged, _): .refuse(.otherOrigin)
        case (.rebuilding, _): .refuse(.databaseLost)
        case (.rejoining, _): .refuse(.notCaughtUp)
        case (.shutOut, _): .refuse(.shutOut)
        case (.fenced, _): .refuse(.fenced)
        }
    }

    package func mayBecome(_ next: ServiceStatus) -> Bool {
        switch self {
        case .starting, .rebuilding, .rejoining, .fenced: true
        case .contested, .diverged: next != .rebuilding
        case .serving: next != .rebuilding && next != .starting
        case .shutOut: false
        }
    }

    /// It takes no part in Raft until an operator acts.
    @inlinable package var isFenced: Bool {
        switch self {
        case .shutOut, .fenced: true
        case .starting, .serving, .contested, .diverged, .rebuilding, .rejoining: false
        }
    }

    /// What clients are told; nil if they are served, or wait.
    package var refusal: String? { if case .refuse(let error) = admission(of: .client) { error.text } else { nil } }
}

extension RequestMethod {
    var kind: ServiceStatus.RequestKind {
        switch self {
        case .probeSerializable, .watchClients, .probeRoot, .v2Statistics, .siteState, .siteMove, .siteTakeOver, .siteLost, .siteRejoin, .siteKeep,
            .peerState:
            .control
        default: isFromPeer ? .peer : .client
        }
    }
}
