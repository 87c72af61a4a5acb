// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.identity;

import java.net.Socket;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import javax.net.ssl.ExtendedSSLSession;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SNIServerName;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;

/** Gives a TLS server the chain for the name that its client asks for. An alias is that name. */
final class ServerNameKeys extends X509ExtendedKeyManager {
  private static final String NO_NAME = "*";

  private final ShownCertificates shown;

  ServerNameKeys(ShownCertificates shown) {
    this.shown = shown;
  }

  @Override
  public @Nullable String chooseEngineServerAlias(
      String keyType, Principal[] issuers, SSLEngine engine) {
    if (!keyType.equals(shown.usual().getPrivateKey().getAlgorithm())) {
      return null;
    }
    if (engine.getHandshakeSession() instanceof ExtendedSSLSession session) {
      for (SNIServerName name : session.getRequestedServerNames()) {
        if (name instanceof SNIHostName host) {
          return host.getAsciiName();
        }
      }
    }
    return NO_NAME;
  }

  @Override
  public X509Certificate[] getCertificateChain(String alias) {
    return (X509Certificate[]) shown.forName(alias).getCertificateChain();
  }

  @Override
  public PrivateKey getPrivateKey(String alias) {
    return shown.forName(alias).getPrivateKey();
  }

  @Override
  public String[] getServerAliases(String keyType, Principal[] issuers) {
    return new String[] {NO_NAME};
  }

  @Override
  public String chooseServerAlias(String keyType, Principal[] issuers, Socket socket) {
    return NO_NAME;
  }

  @Override
  public String[] getClientAliases(String keyType, Principal[] issuers) {
    return new String[0];
  }

  @Override
  public @Nullable String chooseClientAlias(String[] keyTypes, Principal[] issuers, Socket socket) {
    return null;
  }
}
