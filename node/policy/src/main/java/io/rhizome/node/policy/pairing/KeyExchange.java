// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.pairing;

import com.google.protobuf.ByteString;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.PairingPurpose;
import java.math.BigInteger;
import java.util.Arrays;
import java.util.List;
import org.bouncycastle.crypto.CryptoException;
import org.bouncycastle.crypto.agreement.jpake.JPAKEParticipant;
import org.bouncycastle.crypto.agreement.jpake.JPAKEPrimeOrderGroups;
import org.bouncycastle.crypto.agreement.jpake.JPAKERound1Payload;
import org.bouncycastle.crypto.agreement.jpake.JPAKERound2Payload;
import org.bouncycastle.crypto.agreement.jpake.JPAKERound3Payload;

/**
 * One side of Bouncy Castle's J-PAKE, with its payloads in the form of the wire. Not thread-safe.
 * Each step computes for some milliseconds.
 *
 * <p>A participant's id is its TLS key, and the proofs and the confirmation cover the ids. A
 * confirmed exchange therefore shows that the other end of the TLS connection knows the code. TLS
 * protects what follows, and the agreed key has no further use.
 */
final class KeyExchange {
  /** A number of the group, with a sign bit. Longer exponents would only cost time. */
  private static final int MAX_NUMBER_BYTES = 3072 / Byte.SIZE + 1;

  private final JPAKEParticipant participant;
  private String partner = "";
  private BigInteger key = BigInteger.ZERO;

  /** Creates the side whose id is {@link #nodeId} or {@link #machineId}. */
  KeyExchange(String self, PairingCode code) {
    participant =
        new JPAKEParticipant(self, code.text().toCharArray(), JPAKEPrimeOrderGroups.NIST_3072);
  }

  /** The id of the side that made the code. */
  static String nodeId(NodeId key) {
    return "rhizome-pairing-v1 node " + key;
  }

  /** The id of the side that redeems the code. */
  static String machineId(NodeId key, PairingPurpose purpose) {
    return "rhizome-pairing-v1 " + purpose.name() + " " + key;
  }

  List<ByteString> createRound1() {
    JPAKERound1Payload own = participant.createRound1PayloadToSend();
    BigInteger[] first = own.getKnowledgeProofForX1();
    BigInteger[] second = own.getKnowledgeProofForX2();
    return encode(own.getGx1(), own.getGx2(), first[0], first[1], second[0], second[1]);
  }

  /** Verifies the first round of the partner, whose id comes from TLS, and returns the second. */
  List<ByteString> answerRound1(String partnerId, List<ByteString> round1) throws CryptoException {
    BigInteger[] numbers = decode(round1, 6);
    partner = partnerId;
    participant.validateRound1PayloadReceived(
        new JPAKERound1Payload(
            partner,
            numbers[0],
            numbers[1],
            Arrays.copyOfRange(numbers, 2, 4),
            Arrays.copyOfRange(numbers, 4, 6)));
    JPAKERound2Payload own = participant.createRound2PayloadToSend();
    BigInteger[] proof = own.getKnowledgeProofForX2s();
    return encode(own.getA(), proof[0], proof[1]);
  }

  /** Verifies the partner's second round, and returns the tag with which it can test one guess. */
  ByteString answerRound2(List<ByteString> round2) throws CryptoException {
    BigInteger[] numbers = decode(round2, 3);
    participant.validateRound2PayloadReceived(
        new JPAKERound2Payload(partner, numbers[0], Arrays.copyOfRange(numbers, 1, 3)));
    key = participant.calculateKeyingMaterial();
    return encode(participant.createRound3PayloadToSend(key).getMacTag()).get(0);
  }

  /** Throws unless the partner has used the same code and the same ids. */
  void verifyRound3(ByteString tag) throws CryptoException {
    participant.validateRound3PayloadReceived(
        new JPAKERound3Payload(partner, decode(List.of(tag), 1)[0]), key);
  }

  private static List<ByteString> encode(BigInteger... numbers) {
    return Arrays.stream(numbers).map(number -> ByteString.copyFrom(number.toByteArray())).toList();
  }

  private static BigInteger[] decode(List<ByteString> numbers, int count) throws CryptoException {
    if (numbers.size() != count
        || numbers.stream().anyMatch(each -> each.isEmpty() || each.size() > MAX_NUMBER_BYTES)) {
      throw new CryptoException(
          "expected %d numbers of 1 to %d bytes".formatted(count, MAX_NUMBER_BYTES));
    }
    return numbers.stream()
        .map(number -> new BigInteger(number.toByteArray()))
        .toArray(BigInteger[]::new);
  }
}
