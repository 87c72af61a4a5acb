// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.node.keys.Identity;
import io.rhizome.v1.Admin;
import java.util.logging.LogManager;

/**
 * Initialises libraries on a second core while the main thread parses the command line.
 *
 * <p>Only libraries that tolerate a first use by two threads belong here. SLF4J does not: it hands
 * the second thread stand-ins for loggers. So nothing that logs, such as Netty, belongs here.
 */
final class Preloader {
  private Preloader() {}

  static void start(boolean forNode) {
    if (Runtime.getRuntime().availableProcessors() > 1) {
      Thread thread = new Thread(() -> load(forNode), "rhizome-preloader");
      thread.setDaemon(true);
      thread.start();
    }
  }

  private static void load(boolean forNode) {
    // Its search for services opens every jar.
    var unusedLogging = LogManager.getLogManager();
    Identity.preload();
    if (forNode) {
      var unusedMapper = new ObjectMapper();
    }
    var unusedDescriptor = Admin.getDescriptor();
  }
}
