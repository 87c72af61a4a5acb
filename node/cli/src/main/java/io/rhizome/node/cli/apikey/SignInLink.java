// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.apikey;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.mesh.identity.Delegation;
import io.rhizome.store.Digest;
import io.rhizome.v1.OfferSignInRequest;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.security.interfaces.ECPrivateKey;
import java.security.interfaces.ECPublicKey;
import java.util.Base64;
import java.util.HexFormat;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * A sign-in to the console, in two halves. The node keeps a new key and its grant, encrypted, and
 * the link has the secret that opens them. The console's {@code keys/sign-in.js} joins the halves.
 *
 * @param id the id of the new key, by which the sign-in is revoked
 * @param fragment follows the console's address; browsers do not send it
 * @param offer the half for the node
 */
record SignInLink(NodeId id, String fragment, OfferSignInRequest offer) {
  private static final int SECRET_BYTES = 16;
  private static final int TAG_BITS = 128;
  private static final int IV_BYTES = 12;
  private static final Base64.Encoder BASE64 = Base64.getUrlEncoder().withoutPadding();

  static SignInLink create(Identity operator, String mesh, long expiresMillis) {
    Identity delegate = Identity.generate();
    ECPublicKey point = (ECPublicKey) delegate.publicKey();
    HexFormat hex = HexFormat.of();
    ObjectNode signIn =
        Json.MAPPER
            .createObjectNode()
            .put("operator", hex.formatHex(operator.nodeId().bytes()))
            .put("grant", hex.formatHex(Delegation.grant(operator, mesh, point, expiresMillis)))
            .put("expires_millis", expiresMillis);
    signIn
        .putObject("jwk")
        .put("kty", "EC")
        .put("crv", "P-256")
        .put("x", jwkNumber(point.getW().getAffineX()))
        .put("y", jwkNumber(point.getW().getAffineY()))
        .put("d", jwkNumber(((ECPrivateKey) delegate.privateKey()).getS()));
    byte[] secret = new byte[SECRET_BYTES];
    new SecureRandom().nextBytes(secret);
    return new SignInLink(
        delegate.nodeId(),
        "#/sign-in?link=" + hex.formatHex(secret),
        OfferSignInRequest.newBuilder()
            .setId(ByteString.copyFrom(Digest.sha256(secret).bytes()))
            .setSealed(ByteString.copyFrom(encrypt(secret, signIn.toString())))
            .build());
  }

  /** Encodes a number of P-256 in exactly 32 bytes, as RFC 7518 requires. */
  private static String jwkNumber(BigInteger number) {
    return BASE64.encodeToString(HexFormat.of().parseHex("%064x".formatted(number)));
  }

  /** The secret encrypts only this message, so the IV may be constant. */
  private static byte[] encrypt(byte[] secret, String text) {
    try {
      Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
      cipher.init(
          Cipher.ENCRYPT_MODE,
          new SecretKeySpec(secret, "AES"),
          new GCMParameterSpec(TAG_BITS, new byte[IV_BYTES]));
      return cipher.doFinal(text.getBytes(StandardCharsets.UTF_8));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has AES-GCM", e);
    }
  }
}
