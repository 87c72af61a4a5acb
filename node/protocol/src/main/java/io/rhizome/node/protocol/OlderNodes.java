// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.protocol;

import io.grpc.Status;
import io.rhizome.v1.StatusResponse;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Reads the errors and warnings of releases up to 0.4, which have words but no {@link Reason}s. No
 * other class may branch on the words of Rhizome's errors. The patterns describe released code, so
 * they stay as they are when a message is reworded.
 */
public final class OlderNodes {
  /**
   * The start of the error for {@link Reason#MEMORY_FULL}. It must stay in all releases: gRPC sends
   * no trailers for a message that is refused while it arrives.
   */
  public static final String MEMORY_FULL = "requests in flight hold all";

  private static final Map<Reason, Pattern> WORDS =
      Map.ofEntries(
          words(
              Reason.ENGINE_BROKE,
              " answered 50[024] | closed the connection before the end of its answer| aborted its answer"),
          words(Reason.ENGINE_REFUSED, " answered (?!429|50[0234])[45]\\d\\d "),
          words(Reason.ENGINE_SILENT, "the engine sent nothing for "),
          words(Reason.ENGINE_DECLINED, " cannot answer this with "),
          words(Reason.INPUT_TOO_LONG, "an input of this length takes about "),
          words(Reason.NOT_AN_IMAGE, "neither PNG nor JPEG nor WebP$"),
          words(Reason.MEMORY_FULL, "^" + MEMORY_FULL),
          words(Reason.JOB_STORE_STARTING, "the job store is starting"),
          words(Reason.NO_VOTE, " has no vote$"),
          words(Reason.UNKNOWN_TOKEN, "^there is no such token"),
          words(Reason.NAME_TAKEN, "the name '.*' is taken"));

  private OlderNodes() {}

  private static Map.Entry<Reason, Pattern> words(Reason reason, String pattern) {
    return Map.entry(reason, Pattern.compile(pattern));
  }

  /** Returns the reasons that the message of an error stands for. */
  public static Set<Reason> reasonsIn(String message) {
    return WORDS.entrySet().stream()
        .filter(entry -> entry.getValue().matcher(message).find())
        .map(Map.Entry::getKey)
        .collect(Collectors.toUnmodifiableSet());
  }

  /** Returns whether a node before 0.4 took a dry run for a job without an id. */
  public static boolean lacksDryRuns(Status status) {
    return String.valueOf(status.getDescription()).startsWith("job id ''");
  }

  /** Returns whether a status without {@code certificate_due} asks for a new certificate. */
  public static boolean asksForCertificate(StatusResponse status) {
    // No node names this remedy for an operator's own certificate.
    return status.getUncertifiedHostsCount() > 0
        || status.getWarningsList().stream()
            .anyMatch(warning -> warning.contains("rhizome node certify"));
  }

  /** Returns whether a voter refused a token or an admission because it knows no rights. */
  public static boolean lacksRights(Status status) {
    String words = String.valueOf(status.getDescription());
    return status.getCode() == Status.Code.INVALID_ARGUMENT
        && (words.contains("label 'rights' is not one of")
            || words.contains(": should be written as {"));
  }

  /** Returns whether a voter refused a resource because it does not know its kind. */
  public static boolean lacksKind(Status status) {
    return status.getCode() == Status.Code.INVALID_ARGUMENT
        && String.valueOf(status.getDescription()).contains("' is known here");
  }

  /** Returns whether a voter refused a node's departure because only operators could remove one. */
  public static boolean lacksDepartures(Status status) {
    return status.getCode() == Status.Code.PERMISSION_DENIED
        && String.valueOf(status.getDescription()).contains("replace its own key");
  }
}
