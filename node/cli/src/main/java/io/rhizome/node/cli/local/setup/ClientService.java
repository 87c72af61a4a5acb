// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.setup;

import io.rhizome.gossip.Endpoint;
import io.rhizome.node.cli.options.ConnectState;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** The systemd service that runs {@code rhizome connect} on a paired computer, as its owner. */
public final class ClientService {
  static final String NAME = "rhizome-connect";

  /** A first start waits half a minute for its node. */
  private static final Duration START_LIMIT = Duration.ofMinutes(2);

  private static final long POLL_MILLIS = 500;

  private final OwnerService service;

  private ClientService(OwnerService service) {
    this.service = service;
  }

  /**
   * Returns the service, or fails unless this process could start it. Call it before a code is
   * spent.
   */
  public static ClientService requireAvailable() throws IOException, InterruptedException {
    OwnerService ofNode = OwnerService.ofThisUser();
    OwnerService service = new OwnerService(NAME, ofNode.root(), ofNode.environment());
    service.requireAvailable();
    return new ClientService(service);
  }

  /**
   * Installs the service, and returns when its endpoint listens. The options apply to each start.
   */
  public void start(List<String> options, PrintWriter out)
      throws IOException, InterruptedException {
    SystemdUnit unit = service.unit();
    Path state = ConnectState.directory(service.environment());
    if (ConnectState.runningAt(state).isPresent() && !unit.property("SubState").equals("running")) {
      throw new ConfigException(
          "`rhizome connect` runs already; stop it with Ctrl-C, and run `rhizome connect --service`");
    }
    service.install(service.text(OwnerService.launcher(), "connect", "client", options));
    unit.systemctl("enable", NAME);
    unit.systemctl("restart", NAME);
    long end = System.nanoTime() + START_LIMIT.toNanos();
    Optional<Endpoint> running = ConnectState.runningAt(state);
    while (running.isEmpty()) {
      if (!unit.property("SubState").equals("running") || System.nanoTime() - end > 0) {
        throw new IOException(
            "the service is set up, but does not listen; read why with `%s`"
                .formatted(unit.logCommand()));
      }
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
      running = ConnectState.runningAt(state);
    }
    out.println("OPENAI_BASE_URL=http://" + running.get() + "/v1");
    service.announce(out);
  }
}
