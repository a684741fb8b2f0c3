import CommandLine
import EtcdPlatform
import Member
import Proxy

CrashReport.install()
Signals.block()
EtcdProgram.run(Array(Swift.CommandLine.arguments.dropFirst()), commands: ProxyProgram.commandsOfEtcd, proxy: ProxyProgram.serveAsEtcd)
