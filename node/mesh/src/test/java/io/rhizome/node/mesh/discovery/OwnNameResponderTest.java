// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.InetAddress;
import javax.jmdns.impl.DNSIncoming;
import javax.jmdns.impl.DNSOutgoing;
import javax.jmdns.impl.DNSQuestion;
import javax.jmdns.impl.constants.DNSConstants;
import javax.jmdns.impl.constants.DNSRecordClass;
import javax.jmdns.impl.constants.DNSRecordType;
import org.junit.jupiter.api.Test;

final class OwnNameResponderTest {
  @Test
  void answersAddressQueriesOnlyForItsOwnName() throws IOException {
    DNSOutgoing sent = new DNSOutgoing(DNSConstants.FLAGS_QR_QUERY);
    ask(sent, "printer.local.", DNSRecordType.TYPE_A);
    ask(sent, "printer.local.", DNSRecordType.TYPE_AAAA);
    ask(sent, "Node.local.", DNSRecordType.TYPE_A);
    ask(sent, "_rhizome._udp.local.", DNSRecordType.TYPE_PTR);
    byte[] packet = sent.data();
    DNSIncoming query =
        new DNSIncoming(
            new DatagramPacket(
                packet, packet.length, InetAddress.getLoopbackAddress(), DNSConstants.MDNS_PORT));

    OwnNameResponder.removeOtherHosts(query, "node.local.");

    assertThat(query.getQuestions())
        .extracting(DNSQuestion::getName)
        .containsExactly("Node.local.", "_rhizome._udp.local.");
  }

  private static void ask(DNSOutgoing query, String name, DNSRecordType type) throws IOException {
    query.addQuestion(DNSQuestion.newQuestion(name, type, DNSRecordClass.CLASS_IN, false));
  }
}
