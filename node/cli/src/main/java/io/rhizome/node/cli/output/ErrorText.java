// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.output;

import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.rhizome.client.calls.Causes;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.models.hub.HubException;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.net.BindException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import org.jspecify.annotations.Nullable;

/** Formats a failure as one line, with a remedy if one is known. */
public final class ErrorText {
  private ErrorText() {}

  public static String of(Throwable failure) {
    if (failure instanceof StatusRuntimeException e) {
      return ofStatus(e.getStatus());
    }
    if (failure instanceof StatusException e) {
      return ofStatus(e.getStatus());
    }
    String unbound = whyNotBound(failure);
    if (unbound != null) {
      return failure.getMessage() + "; " + unbound;
    }
    if (failure instanceof NoSuchFileException e) {
      return e.getFile() + ": no such file";
    }
    if (failure instanceof AccessDeniedException e) {
      return e.getFile() + ": permission denied";
    }
    String message = failure.getMessage();
    if (message == null) {
      return failure.getClass().getSimpleName() + " (run with --debug for details)";
    }
    boolean userFacing =
        failure instanceof ConfigException
            || failure instanceof IllegalArgumentException
            || failure instanceof ModelException
            || failure instanceof InferenceException
            || failure instanceof HubException
            || failure.getClass() == IOException.class;
    return userFacing ? message : failure.getClass().getSimpleName() + ": " + message;
  }

  /** Explains a failure to bind a port, which only the system's message tells apart; else null. */
  private static @Nullable String whyNotBound(Throwable failure) {
    // Netty's epoll transport throws its own type.
    String reason =
        Causes.of(failure)
            .filter(cause ->
                cause instanceof BindException
                    || String.valueOf(cause.getMessage()).startsWith("bind(..) failed"))
            .map(cause -> String.valueOf(cause.getMessage()))
            .reduce((outer, inner) -> inner)
            .orElse(null);
    if (reason == null) {
      return null;
    }
    String otherPorts =
        "choose other ports, as in --set http.port=8010 --set api.port=8011 --set mesh.port=7710";
    if (reason.contains("already in use")) {
      return "a port is in use: stop the process that uses it, or " + otherPorts;
    }
    if (reason.contains("Permission denied")) {
      return "this account may not use that port, as is usual below 1024: " + otherPorts;
    }
    return reason.contains("assign requested address")
        ? "this machine does not have that address: set http.bind, api.bind or mesh.bind to one that it has, or to 0.0.0.0"
        : reason;
  }

  private static String ofStatus(Status status) {
    String description = status.getDescription();
    String text =
        description == null
            ? "the node answered " + status.getCode()
            : description + " (" + status.getCode() + ")";
    return status.getCode() == Status.Code.UNIMPLEMENTED
        ? text
            + "; upgrade the node to this command's release, or check that the address is that of its gRPC port"
        : text;
  }
}
