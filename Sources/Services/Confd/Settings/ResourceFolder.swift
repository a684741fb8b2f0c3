import CommandLine
import ConfdTemplates
import EtcdBase
import EtcdSystem
import OpenPGP
import Service

/// What conf.d holds at one moment, in the order of the names.
struct ResourceFolder {
    private(set) var resources: [TemplateResource] = []
    private(set) var failures: [(path: String, error: UsageError)] = []
    private(set) var warnings: [String] = []

    init(_ settings: ConfdSettings) throws(StartError) {
        if settings.followsOriginal, settings.task == .render, Files.stamp(settings.directory) == nil {
            warnings.append("Cannot load template resources: confdir '\(settings.directory)' does not exist")
            return
        }
        var writers: [String: String] = [:]
        for path in try Self.paths(settings) {
            do throws(UsageError) {
                let resource = try TemplateResource(path: path, settings)
                resources.append(resource)
                warnings += resource.warnings
                if let other = writers.updateValue(path, forKey: resource.destination) {
                    warnings.append("\(other) and \(path) both write \(resource.destination); remove one")
                }
            } catch { failures.append((path, error)) }
        }
        if resources.isEmpty, failures.isEmpty { warnings.append("\(settings.resourcesDirectory) has no resources; their names must end in .toml") }
    }

    /// Logs what is wrong, other than the warnings that are `known`.
    func report(to logger: Logger, known: Set<String> = []) {
        for warning in warnings where !known.contains(warning) { logger.warn(warning) }
        for failure in failures { logger.error("a resource cannot be used", ["error": .string(failure.error.message)]) }
    }

    private static func paths(_ settings: ConfdSettings) throws(StartError) -> [String] {
        if let name = settings.onlyResource { return [name.hasPrefix("/") ? name : settings.resourcesDirectory + "/" + name] }
        do throws(FileError) {
            return try FolderTree.files(below: settings.resourcesDirectory, followsOriginal: settings.followsOriginal).filter { $0.hasSuffix("toml") }
        } catch {
            throw StartError("\(error)\(error.isNotFound ? " --confdir must name the directory that has conf.d and templates." : "")")
        }
    }
}

extension TemplateRenderer {
    init(_ settings: ConfdSettings) throws(StartError) {
        var keyring: SecretKeyring?
        if let path = settings.keyringFile {
            do { keyring = try SecretKeyring(try Files.read(path, bytesMax: 16 << 20).array) } catch {
                throw StartError("--secret-keyring \(path): \(error)")
            }
        }
        self.init(templatesDirectory: settings.templatesDirectory, keyring: keyring)
    }
}
