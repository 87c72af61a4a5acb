// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.apikey;

import io.grpc.StatusException;
import io.rhizome.client.calls.CallRetries;
import io.rhizome.client.calls.NodeAddress;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.options.Expiry;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.cli.policy.CommittedLine;
import io.rhizome.node.cli.policy.PolicyView;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.RevokedBody;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.OfferSignInResponse;
import io.rhizome.v1.PolicyStatusRequest;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code rhizome console}: prints a link that signs one browser in as the operator. */
@Command(
    name = "console",
    description = {
      "Print a link that signs one browser in to a node's web console.",
      "The browser gets a key of its own, which acts for you until it expires, or it or you are revoked."
    })
public final class ConsoleCommand implements Callable<Integer> {
  /** The theft of a sign-in may go unnoticed, so it must end soon. */
  private static final Duration LONGEST = Duration.ofDays(30);

  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin NodeChoice target = NodeChoice.ofAny();

  @Option(
      names = "--expires",
      paramLabel = "AFTER",
      description = "The sign-in ends after this long, at most 30d (default: 12h).")
  String expires = "12h";

  @Option(
      names = "--revoke",
      paramLabel = "ID",
      description = "End the sign-in with this id at all nodes, and print no link.")
  @Nullable String revoked;

  @Override
  public Integer call() throws IOException, StatusException {
    if (revoked != null) {
      revoke(SignInId.parse(revoked));
      return 0;
    }
    Duration lifetime = Expiry.after(expires);
    if (lifetime.isZero() || lifetime.compareTo(LONGEST) > 0) {
      throw new ConfigException(
          "--expires must be above 0 and at most 30d, not '%s'".formatted(expires));
    }
    Identity operator = target.node.operator.load();
    try (NodeClient client = target.connect()) {
      String mesh =
          client
              .policyWithProof(operator)
              .policyStatus(PolicyStatusRequest.getDefaultInstance())
              .getMesh();
      SignInLink link =
          SignInLink.create(operator, mesh, Instant.now().plus(lifetime).toEpochMilli());
      boolean here = NodeAddress.isLoopback(client.address().endpoint().host());
      print(link, client.console(operator).offerSignIn(link.offer()), here);
      return 0;
    }
  }

  private void revoke(SignInId signIn) throws IOException {
    String id = signIn.key().toString();
    ResourceKey key = EnrollmentKind.REVOKED.key(id);
    try (PolicyView view =
        PolicyView.read(
            target.node,
            target.node.operator.load(),
            CallRetries.sleeping(spec.commandLine().getErr()::println),
            true)) {
      if (view.find(EnrollmentKind.NODE.key(id)).isPresent()
          || view.find(EnrollmentKind.OPERATOR.key(id)).isPresent()) {
        throw new ConfigException(
            "--revoke: '%s' is a member, not a sign-in; use `rhizome node revoke` or `rhizome operator rm`"
                .formatted(id));
      }
      if (!signIn.checked()) {
        spec.commandLine()
            .getErr()
            .println(
                "note: this id has no check at its end, so a typing error in it would go unnoticed");
      }
      long version =
          view.find(key).isPresent()
              ? view.snapshot().version()
              : view.propose(
                  List.of(
                      Change.put(
                          key, new RevokedBody(RevokedBody.SIGN_IN, "").text(), Change.ABSENT)));
      CommittedLine.print(
          key, "sign-in " + id, "revoked", version, false, spec.commandLine().getOut());
    }
  }

  /** Prints one link to standard output, so that a script can pass it to a browser. */
  private void print(SignInLink link, OfferSignInResponse node, boolean here) {
    String network = node.getNetworkUrl();
    String url = here || network.isEmpty() ? node.getLocalUrl() : network;
    spec.commandLine().getOut().println(url + link.fragment());
    PrintWriter err = spec.commandLine().getErr();
    err.printf(
        "The link works once, within %d minutes. It signs a browser in for %s.%n",
        Duration.ofMillis(node.getKeptMillis()).toMinutes(), expires);
    err.println("To end it early: rhizome console --revoke " + SignInId.format(link.id()));
    if (network.isEmpty() && !here) {
      err.println("That node serves its console only to its own machine: open the link there.");
    } else if (url.equals(network) && url.startsWith("http:")) {
      err.println(
          "Browsers do not sign in over plain HTTP off loopback: open it through an SSH tunnel.");
    } else if (!url.equals(network) && network.startsWith("https:")) {
      err.printf("On another device, put %s in place of %s%n", network, url);
    }
  }
}
