// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.tenants;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rhizome.gossip.Bytes;
import io.rhizome.node.serving.engine.ResponseOrigin;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.crypto.Cipher;
import javax.crypto.Mac;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Translates between the ids that one tenant sees and those that an engine sees. It keeps no state,
 * so all nodes with the same key translate alike, also after a restart.
 *
 * <p>An id that the engine chose is <em>sealed</em>: encrypted and authenticated for the tenant,
 * with its HMAC as the synthetic IV of AES-CTR (the SIV construction of Rogaway and Shrimpton,
 * 2006). Whoever else learns it can neither use it nor recover the engine's id. An id that the
 * client chose is <em>scoped</em>: replaced by its HMAC, which differs between tenants.
 */
final class TenantIds {
  private static final int IV_BYTES = 16;

  /** The type of an id, such as {@code resp_}. It stays readable, because programs check it. */
  private static final Pattern TYPE = Pattern.compile("([a-z]{1,16}_)?");

  private static final String SEALED_MARK = "rz";
  private static final Pattern SEALED = Pattern.compile(TYPE + SEALED_MARK + "([0-9a-f]{34,2048})");

  private final List<Bytes> keys;
  private final String tenant;

  /**
   * Creates the translation for a tenant.
   *
   * @param keys the current key, then earlier ones whose sealed ids are still accepted
   */
  TenantIds(List<Bytes> keys, String tenant) {
    this.keys = keys;
    this.tenant = tenant;
  }

  /**
   * Returns the tenant's form of an id that the engine chose. Equal ids stay equal. The {@link
   * ResponseOrigin} stays readable, because every node routes by it.
   */
  String seal(String id) {
    String engineId = ResponseOrigin.strip(id);
    byte[] plain = engineId.getBytes(UTF_8);
    byte[] iv = iv(keys.get(0), plain);
    HexFormat hex = HexFormat.of();
    return type(engineId)
        + SEALED_MARK
        + hex.formatHex(iv)
        + hex.formatHex(crypt(keys.get(0), iv, plain))
        + id.substring(engineId.length());
  }

  /** Returns the engine's id, or nothing if this id was not sealed for the tenant. */
  Optional<String> open(String id) {
    Matcher sealed = SEALED.matcher(ResponseOrigin.strip(id));
    if (!sealed.matches() || sealed.group(2).length() % 2 != 0) {
      return Optional.empty();
    }
    byte[] bytes = HexFormat.of().parseHex(sealed.group(2));
    byte[] iv = Arrays.copyOf(bytes, IV_BYTES);
    for (Bytes key : keys) {
      byte[] plain = crypt(key, iv, Arrays.copyOfRange(bytes, IV_BYTES, bytes.length));
      if (MessageDigest.isEqual(iv, iv(key, plain))) {
        return Optional.of(new String(plain, UTF_8) + id.substring(sealed.end()));
      }
    }
    return Optional.empty();
  }

  /** Returns the engine's form of an id that the client chose. */
  String scope(String id) {
    return type(id)
        + HexFormat.of().formatHex(mac(keys.get(0), "scope", id.getBytes(UTF_8)), 0, IV_BYTES);
  }

  /**
   * Returns the engine's form of a number that the client chose: a positive number, which fits 32
   * bits if the client's does, because a model may take it as such a tensor.
   */
  long scope(long id) {
    long hash =
        ByteBuffer.wrap(mac(keys.get(0), "number", Long.toString(id).getBytes(UTF_8))).getLong();
    return 1 + Math.floorMod(hash, id == (int) id ? Integer.MAX_VALUE : Long.MAX_VALUE);
  }

  /**
   * Returns the salt of the tenant's prompt cache, for a salt of the client's that may be empty.
   */
  String salt(String own) {
    return HexFormat.of().formatHex(mac(keys.get(0), "salt", own.getBytes(UTF_8)));
  }

  private static String type(String id) {
    Matcher type = TYPE.matcher(id);
    return type.lookingAt() ? type.group() : "";
  }

  private byte[] iv(Bytes key, byte[] plain) {
    return Arrays.copyOf(mac(key, "iv", plain), IV_BYTES);
  }

  private byte[] crypt(Bytes key, byte[] iv, byte[] text) {
    try {
      Cipher cipher = Cipher.getInstance("AES/CTR/NoPadding");
      cipher.init(
          Cipher.ENCRYPT_MODE,
          new SecretKeySpec(mac(key, "key", new byte[0]), "AES"),
          new IvParameterSpec(iv));
      return cipher.doFinal(text);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has AES-CTR", e);
    }
  }

  private byte[] mac(Bytes key, String purpose, byte[] data) {
    try {
      Mac mac = Mac.getInstance("HmacSHA256");
      mac.init(new SecretKeySpec(key.toArray(), "HmacSHA256"));
      mac.update(("rhizome-engine-id-v1\0" + purpose + "\0" + tenant + "\0").getBytes(UTF_8));
      return mac.doFinal(data);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has HMAC-SHA256", e);
    }
  }
}
