// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.outbound;

import com.linecorp.armeria.client.ResponseTimeoutException;
import com.linecorp.armeria.common.ClosedSessionException;
import com.linecorp.armeria.common.stream.ClosedStreamException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * A request got no answer from its server. The message says why, and never quotes a URL, a header
 * or a proxy's password. The exception has no cause, because a library's message might.
 */
public final class OutboundException extends IOException {
  private static final long serialVersionUID = 1L;
  private static final int MAX_CAUSES = 16;

  /** The kinds of failure that callers treat differently. */
  public enum Reason {
    /** The network or the server failed, so a later attempt may succeed. */
    UNREACHABLE,
    /** No trusted authority has signed the server's certificate. */
    UNKNOWN_AUTHORITY,
    /** A setting is wrong, so every attempt fails. */
    MISCONFIGURED
  }

  private final Reason reason;

  OutboundException(Reason reason, String message) {
    super(message);
    this.reason = reason;
  }

  public Reason reason() {
    return reason;
  }

  /** Explains a failure of the client library. The proxy is null for a direct connection. */
  static OutboundException of(Throwable failure, @Nullable HttpProxy proxy, Duration limit) {
    List<Throwable> causes = new ArrayList<>();
    for (Throwable t = failure; t != null && causes.size() < MAX_CAUSES; t = t.getCause()) {
      causes.add(t);
    }
    if (has(causes, CertPathBuilderException.class)) {
      return new OutboundException(
          Reason.UNKNOWN_AUTHORITY,
          "no trusted authority has signed the server's certificate; name its authority as the"
              + " ca, or add it to this machine's authorities");
    }
    if (has(causes, CertificateException.class)) {
      return new OutboundException(
          Reason.MISCONFIGURED,
          "the server's certificate is not valid for this host name or at this time; check the"
              + " address, the certificate and this machine's clock");
    }
    for (Throwable cause : causes) {
      if (proxy != null && cause instanceof TunnelWatcher.Refusal refusal) {
        return proxy.refusal(refusal.status);
      }
    }
    String what = describe(causes, limit);
    return new OutboundException(
        Reason.UNREACHABLE, proxy == null ? what : what + " through " + proxy + proxy.remedy());
  }

  private static String describe(List<Throwable> causes, Duration limit) {
    if (has(causes, TimeoutException.class) || has(causes, ResponseTimeoutException.class)) {
      return "no answer within " + limit.toSeconds() + " s";
    }
    if (has(causes, UnknownHostException.class)) {
      return "cannot resolve the host name";
    }
    if (has(causes, ConnectException.class)) {
      return "cannot connect";
    }
    if (has(causes, SSLException.class)) {
      return "the TLS connection failed (does that port speak https?)";
    }
    return has(causes, ClosedSessionException.class) || has(causes, ClosedStreamException.class)
        ? "the connection closed before the answer was complete"
        : "the connection failed ("
            + causes.get(causes.size() - 1).getClass().getSimpleName()
            + ")";
  }

  private static boolean has(List<Throwable> causes, Class<? extends Throwable> type) {
    return causes.stream().anyMatch(type::isInstance);
  }
}
