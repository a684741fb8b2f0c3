/// The pages of the peer port that only a member with credentials has. Nobody can fetch the CA's key from them, except with an invitation.
package enum MachinePage: String, Sendable {
    /// POST, with an invitation's certificate.
    case join = "/machine/join"
    /// GET: whether this learner has caught up, and wants a vote.
    case promotion = "/machine/promotion"
    /// GET: the lines `stage` and `newest`. The release 1519238d lacks this page, and would lose links and names.
    case state = "/machine/state"
    /// PUT: a stage of `MachineAuthorities`.
    case authorities = "/machine/authorities"
    /// PUT: the line `add` or `remove`, with further names.
    case names = "/machine/names"
    /// PUT: the line `keep`, with the number of links.
    case links = "/machine/links"

    /// Begins the body of each request. The tools of the release 1519238d send no such line, and would lose links, names and shared settings.
    package static let versionLine: String = "version: 2\n"
}
