// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.doctor;

import io.grpc.StatusRuntimeException;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.local.checks.CheckResult;
import io.rhizome.node.cli.local.setup.MachineName;
import io.rhizome.node.cli.options.ConnectState;
import io.rhizome.node.cli.options.NodeOption;
import io.rhizome.node.cli.output.ErrorText;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.EntryServiceGrpc;
import io.rhizome.v1.ListEntriesRequest;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Checks a computer that a code has made a client, and that runs no node. Blocks. */
final class ClientChecks {
  private static final String PAIR_AGAIN =
      "wake a machine of the mesh; if its key was removed, run `rhizome pair` there and `rhizome connect CODE` here";

  private ClientChecks() {}

  static List<CheckResult> run() {
    CheckResult endpoint =
        ConnectState.runningAt(ConnectState.directory(System.getenv()))
            .map(address -> CheckResult.ok("connect", "programs use http://" + address + "/v1"))
            .orElse(
                CheckResult.warning(
                    "connect",
                    "this computer is paired, but its endpoint does not run",
                    "run `rhizome connect`, or once `rhizome connect --service`"));
    return List.of(endpoint, mesh());
  }

  private static CheckResult mesh() {
    try (NodeClient client = new NodeOption().connect()) {
      var _ =
          EntryServiceGrpc.newBlockingStub(client.channel())
              .withDeadlineAfter(10, TimeUnit.SECONDS)
              .listEntries(
                  ListEntriesRequest.newBuilder().setMachine(MachineName.ofThisHost()).build());
      return CheckResult.ok("pairing", "the mesh answers, and accepts this computer's key");
    } catch (StatusRuntimeException | ConfigException e) {
      return CheckResult.failed("pairing", ErrorText.of(e), PAIR_AGAIN);
    }
  }
}
