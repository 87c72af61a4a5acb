// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.checks;

import io.rhizome.node.base.config.NodeConfig;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Explains how Windows and macOS keep a node from the local network. Only a peer's call shows
 * whether they do, so the checks of peers give these remedies too.
 *
 * @param system the name of the operating system, as in {@code os.name}
 */
public record FirewallAdvice(String system, NodeConfig config) {
  private static final String CHECK = "firewall";
  private static final int MULTICAST_DNS_PORT = 5_353;
  private static final String MAC_PERMISSION =
      "in System Settings > Privacy & Security > Local Network, allow java and your terminal; then restart Rhizome";

  /** Prints Public, Private or DomainAuthenticated for each network, in any language. */
  private static final List<String> LIST_NETWORKS =
      List.of(
          "powershell",
          "-NoProfile",
          "-NonInteractive",
          "-InputFormat",
          "None",
          "-Command",
          "(Get-NetConnectionProfile).NetworkCategory");

  public static FirewallAdvice ofThisMachine(NodeConfig config) {
    return new FirewallAdvice(System.getProperty("os.name"), config);
  }

  /** Returns the check of a Mac or a Windows PC. Blocks. */
  Optional<CheckResult> check(Function<List<String>, Optional<ProgramAnswer>> programs) {
    if (system.startsWith("Mac")) {
      return Optional.of(
          CheckResult.ok(
              CHECK,
              "not tested: macOS 15 and newer block the local network until you agree. If no machine is found, or the log says \"No route to host\": "
                  + MAC_PERMISSION));
    }
    if (!system.startsWith("Windows")) {
      return Optional.empty();
    }
    String networks =
        programs
            .apply(LIST_NETWORKS)
            .filter(ProgramAnswer::succeeded)
            .map(ProgramAnswer::output)
            .orElse("");
    return Optional.of(
        networks.lines().map(String::strip).distinct().toList().equals(List.of("Public"))
            ? CheckResult.warning(
                CHECK,
                "Windows takes this network for a public one, where its firewall usually keeps other machines out",
                "if you trust the network, make it private in Settings > Network & internet; then "
                    + windowsRules())
            : CheckResult.ok(
                CHECK,
                "not tested: if other machines do not reach this one, make the network private in Windows' settings, and "
                    + windowsRules()));
  }

  private String windowsRules() {
    int mesh = config.mesh().port();
    IntStream jobs =
        config.jobs().enabled()
            ? IntStream.of(config.jobs().port(), config.jobs().dataPort())
            : IntStream.empty();
    return "run %s and %s as administrator. If you once refused Windows' question about Java, also delete its blocking rules in wf.msc"
        .formatted(
            windowsRule(
                "TCP",
                IntStream.concat(
                    IntStream.of(
                        mesh, config.http().port(), config.api().port(), config.apiTlsPort()),
                    jobs)),
            windowsRule("UDP", IntStream.of(mesh, MULTICAST_DNS_PORT)));
  }

  private static String windowsRule(String protocol, IntStream ports) {
    return "`netsh advfirewall firewall add rule name=Rhizome dir=in action=allow profile=private protocol=%s localport=\"%s\"`"
        .formatted(
            protocol,
            ports
                .filter(port -> port != 0)
                .mapToObj(String::valueOf)
                .collect(Collectors.joining(",")));
  }

  /** Returns the remedy for a peer that this machine does not reach with this error. */
  public String forOutgoing(String error) {
    return "start that node, and let its firewall pass the port, TCP and UDP"
        + (system.startsWith("Mac") && error.contains("No route to host")
            ? ". If it runs, macOS blocks the local network: " + MAC_PERMISSION
            : "");
  }

  /** Returns the remedy for a port that a peer does not reach. */
  public String forIncoming() {
    String remedy = "let the firewall or router pass that port";
    if (system.startsWith("Mac")) {
      return remedy + " (allow java in System Settings > Network > Firewall > Options)";
    }
    return system.startsWith("Windows")
        ? remedy + " (the check 'firewall' has the commands for Windows)"
        : remedy;
  }
}
