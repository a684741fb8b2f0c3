/// The calls of v3lockpb.Lock and v3electionpb.Election.
package enum CoordinationMethod: UInt8, Sendable, CaseIterable {
    case lock, unlock, campaign, proclaim, leader, resign, observe
}
