// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.discovery;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.function.Supplier;
import javax.jmdns.impl.DNSIncoming;
import javax.jmdns.impl.DNSOutgoing;
import javax.jmdns.impl.DNSQuestion;
import javax.jmdns.impl.DNSRecord;
import javax.jmdns.impl.HostInfo;
import javax.jmdns.impl.JmDNSImpl;
import javax.jmdns.impl.constants.DNSConstants;
import javax.jmdns.impl.constants.DNSRecordClass;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * JmDNS without its replies to queries for other hosts. Version 3.6.5 answers every address query
 * with its own record, so a resolver that takes the first reply would miss a slower device. It also
 * answers for the name of the node's site, as all the site's nodes do.
 */
final class OwnNameResponder extends JmDNSImpl {
  private static final Logger log = LoggerFactory.getLogger(OwnNameResponder.class);

  /** Clients forget a node that has died after this time. */
  private static final int SHARED_TTL_SECONDS = 10;

  /** JmDNS takes queries before its constructor returns. */
  private volatile @Nullable Supplier<Optional<String>> sharedName;

  OwnNameResponder(InetAddress address, String name) throws IOException {
    super(address, name);
  }

  void share(Supplier<Optional<String>> name) {
    sharedName = name;
  }

  @Override
  public void startResponder(DNSIncoming query, InetAddress from, int port) {
    Optional.ofNullable(sharedName)
        .flatMap(Supplier::get)
        .ifPresent(name -> answerShared(name, query, new InetSocketAddress(from, port)));
    removeOtherHosts(query, getLocalHost().getName());
    super.startResponder(query, from, port);
  }

  /** Sends a shared record (RFC 6762, section 2), which does not displace those of other nodes. */
  private void answerShared(String name, DNSIncoming query, InetSocketAddress asker) {
    for (DNSQuestion question : query.getQuestions()) {
      if (question.getName().equalsIgnoreCase(name + ".")) {
        HostInfo host =
            HostInfo.newHostInfo(
                getLocalHost().getInetAddress(), this, name.substring(0, name.indexOf('.')));
        boolean multicast = asker.getPort() == DNSConstants.MDNS_PORT;
        DNSOutgoing reply =
            new DNSOutgoing(DNSConstants.FLAGS_QR_RESPONSE | DNSConstants.FLAGS_AA, multicast);
        try {
          if (!multicast) {
            reply.setDestination(asker);
            reply.setId(query.getId());
            reply.addQuestion(question);
          }
          for (DNSRecord address :
              host.answers(DNSRecordClass.CLASS_IN, false, SHARED_TTL_SECONDS)) {
            reply.addAnswer(address, 0);
          }
          send(reply);
        } catch (IOException e) {
          log.debug("cannot answer for {}: {}", name, e.getMessage());
        }
        return;
      }
    }
  }

  static void removeOtherHosts(DNSIncoming query, String ownName) {
    query
        .getQuestions()
        .removeIf(question ->
            switch (question.getRecordType()) {
              case TYPE_A, TYPE_AAAA, TYPE_A6 -> !question.getName().equalsIgnoreCase(ownName);
              default -> false;
            });
  }
}
