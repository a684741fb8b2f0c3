import GoTemplate
import OpenPGP

/// Renders confd's templates. It reads the file anew for each call and keeps no state, so any thread may use it.
package struct TemplateRenderer: Sendable {
    private let directory: String
    private let keyring: SecretKeyring?

    package init(templatesDirectory: String, keyring: SecretKeyring?) {
        directory = templatesDirectory
        self.keyring = keyring
    }

    /// Reads and parses `file`, which is relative to the directory.
    package func check(file: String) throws(TemplateFailure) {
        try Rendering(directory: directory, keys: TemplateKeys([]), keyring: keyring).check(file)
    }

    /// Blocks while the template looks up a name. Needs a stack of 8 MiB. `isForMetad` chooses `MetadFunctions`.
    package func render(file: String, keys: TemplateKeys, isForMetad: Bool) throws(TemplateFailure) -> [UInt8] {
        try Rendering(directory: directory, keys: keys, keyring: keyring, isForMetad: isForMetad).render(file)
    }

    /// Fills in a command such as `nginx -t -c {{.src}}`, which has only Go's own functions. Errors call it `name`.
    package static func command(_ text: String, name: String, fields: [String: String]) throws(TemplateFailure) -> String {
        let dot = GoMap(Dictionary(uniqueKeysWithValues: fields.map { (Array($0.key.utf8), GoValue.text($0.value)) }))
        do {
            return String(decoding: try GoExecutor().run(try GoProgram(Array(text.utf8), file: name), dot: .map(dot)), as: UTF8.self)
        } catch {
            throw TemplateFailure(error.description)
        }
    }
}
