// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.keys;

import java.security.cert.CertificateEncodingException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;

/**
 * Textual encoding of keys and certificates (RFC 7468). Bouncy Castle's reader is not used, because
 * it misses the blocks of a file that has a byte order mark, indentation or only one line.
 */
public final class Pem {
  private static final int LINE = 64;

  private Pem() {}

  public static String block(String label, byte[] der) {
    String body = Base64.getMimeEncoder(LINE, new byte[] {'\n'}).encodeToString(der);
    return begin(label) + "\n" + body + "\n" + end(label) + "\n";
  }

  public static String certificate(X509Certificate certificate) {
    try {
      return block("CERTIFICATE", certificate.getEncoded());
    } catch (CertificateEncodingException e) {
      throw new IllegalStateException("a certificate made here can be written", e);
    }
  }

  /** Reads all certificates of a text, and skips its other blocks. */
  public static List<X509Certificate> certificates(String text) throws CertificateException {
    List<X509Certificate> all = new ArrayList<>();
    String begin = begin("CERTIFICATE");
    for (int at = text.indexOf(begin); at >= 0; at = text.indexOf(begin, at + 1)) {
      try {
        all.add(SelfSigned.read(find("CERTIFICATE", text.substring(at)).orElse(new byte[0])));
      } catch (IllegalArgumentException e) {
        throw new CertificateException(e.getMessage(), e);
      }
    }
    return List.copyOf(all);
  }

  /** The first block of that label; {@link IllegalArgumentException} if it is not base64. */
  public static Optional<byte[]> find(String label, String text) {
    int begin = text.indexOf(begin(label));
    int end = text.indexOf(end(label));
    if (begin < 0 || end < begin) {
      return Optional.empty();
    }
    String body = text.substring(begin + begin(label).length(), end).replaceAll("\\s", "");
    return Optional.of(Base64.getDecoder().decode(body));
  }

  private static String begin(String label) {
    return "-----BEGIN " + label + "-----";
  }

  private static String end(String label) {
    return "-----END " + label + "-----";
  }
}
