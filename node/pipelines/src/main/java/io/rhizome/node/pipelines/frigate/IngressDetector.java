// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.frigate;

import com.google.protobuf.UnsafeByteOperations;
import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.base.secret.NodeSecrets;
import io.rhizome.node.pipelines.steps.IngressCalls;
import io.rhizome.node.pipelines.steps.StepInput;
import io.rhizome.node.pipelines.steps.StepResult;
import io.rhizome.node.pipelines.steps.StepRun;
import io.rhizome.node.policy.access.Access;
import io.rhizome.node.policy.access.ClientCredentials;
import io.rhizome.node.policy.access.PortAuthenticator;
import io.rhizome.node.policy.resources.PipelineSpec;
import io.rhizome.node.serving.ingress.Sender;
import io.rhizome.node.serving.response.Arrival;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Runs {@code frigate.model} as a client's request. Frigate can send no key, so the node presents
 * its secret {@value #KEY_SECRET}, if it has one.
 */
final class IngressDetector implements FrigateProtocol.Detector {
  private static final String KEY_SECRET = "frigate-key";

  /** ZeroMQ does not tell a sender's address, so invalid keys count against this machine. */
  private static final InetSocketAddress FROM =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);

  private final IngressCalls.Dependencies calls;
  private final PortAuthenticator port;
  private final NodeSecrets secrets;
  private final List<PipelineSpec.Step> steps;
  private final long timeoutNanos;

  IngressDetector(
      NodeConfig config, IngressCalls.Dependencies calls, Access access, NodeSecrets secrets) {
    this.calls = calls;
    port = new PortAuthenticator(access, !config.frigate().onLoopback());
    this.secrets = secrets;
    steps = List.of(new PipelineSpec.Step(config.frigate().model(), false, "", null, null));
    timeoutNanos = config.request().defaultTimeout().toNanos();
  }

  @Override
  public CompletableFuture<StepResult> detect(byte[] jpeg) throws IOException {
    String key = secrets.has(KEY_SECRET) ? secrets.read(KEY_SECRET) : null;
    Sender sender =
        new Sender.Client(
            new ClientCredentials(port, FROM, key, null),
            null,
            null,
            null,
            new Arrival("", calls.runtime().nanos()));
    StepInput image = new StepInput.Payload(UnsafeByteOperations.unsafeWrap(jpeg), List.of());
    return StepRun.start(
        steps, image, new IngressCalls(calls, sender, calls.runtime().nanos() + timeoutNanos));
  }
}
