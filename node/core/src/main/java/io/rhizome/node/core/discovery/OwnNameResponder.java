// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.discovery;

import java.io.IOException;
import java.net.InetAddress;
import javax.jmdns.impl.DNSIncoming;
import javax.jmdns.impl.JmDNSImpl;

/**
 * JmDNS without its replies to queries for other hosts. Version 3.6.5 answers every address query
 * with its own record, so a resolver that takes the first reply would miss a slower device.
 */
final class OwnNameResponder extends JmDNSImpl {
  OwnNameResponder(InetAddress address, String name) throws IOException {
    super(address, name);
  }

  @Override
  public void startResponder(DNSIncoming query, InetAddress from, int port) {
    removeOtherHosts(query, getLocalHost().getName());
    super.startResponder(query, from, port);
  }

  static void removeOtherHosts(DNSIncoming query, String ownName) {
    query
        .getQuestions()
        .removeIf(
            question ->
                switch (question.getRecordType()) {
                  case TYPE_A, TYPE_AAAA, TYPE_A6 -> !question.getName().equalsIgnoreCase(ownName);
                  default -> false;
                });
  }
}
