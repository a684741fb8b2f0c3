import EtcdPlatform
import Member
import Proxy

Signals.block()
EtcdProgram.run(Array(CommandLine.arguments.dropFirst()), commands: ProxyProgram.commandsOfEtcd, proxy: ProxyProgram.serveAsEtcd)
