import EtcdPlatform
import Metad

Signals.block()
MetadProgram.run(Array(CommandLine.arguments.dropFirst()))
