// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.policy;

import io.rhizome.client.calls.CallRetries;
import io.rhizome.node.cli.options.NodeOption;
import io.rhizome.node.policy.enrollment.PolicyExcerpt;
import io.rhizome.v1.GetPolicyRequest;
import java.io.IOException;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Options shared by policy commands: node, operator key and output format. */
public final class PolicyOption {
  @Spec(Spec.Target.MIXEE)
  CommandSpec spec = CommandSpec.create();

  public @Mixin NodeOption node = new NodeOption();

  @Option(names = "--json", description = "Print JSON.")
  public boolean json;

  /** Connects and reads the whole policy; the caller closes. */
  public PolicyView open() throws IOException {
    return read(false);
  }

  /**
   * Like {@link #open}, for a command that reads no join token and no certificate of another node.
   */
  public PolicyView openExcerpt() throws IOException {
    return read(true);
  }

  /** Like {@link #open}, for a command that reads only {@code KIND} or {@code KIND/NAME}. */
  PolicyView openFor(String resource) throws IOException {
    return read(!PolicyExcerpt.mayLack(resource.split("/", 2)[0]));
  }

  /**
   * Reads policy with {@link PolicyView#makerOf} each resource, and the keys of former operators.
   */
  public PolicyView openWithMakers(boolean takesExcerpt) throws IOException {
    return read(
        GetPolicyRequest.newBuilder().setTakesExcerpt(takesExcerpt).setListsMakers(true).build());
  }

  private PolicyView read(boolean takesExcerpt) throws IOException {
    return read(GetPolicyRequest.newBuilder().setTakesExcerpt(takesExcerpt).build());
  }

  PolicyView read(GetPolicyRequest request) throws IOException {
    return PolicyView.read(
        node,
        node.operator.load(),
        CallRetries.sleeping(spec.commandLine().getErr()::println),
        request);
  }
}
