// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ingress;

import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.models.names.TrialRequest;
import io.rhizome.node.policy.access.Access.Permit;
import io.rhizome.node.protocol.Truncation;
import io.rhizome.node.protocol.reports.OpenMinute;
import io.rhizome.node.serving.api.openai.AnswerMeter;
import io.rhizome.node.serving.dispatch.InboundStream;
import io.rhizome.node.serving.dispatch.reply.StreamReply;
import io.rhizome.node.serving.dispatch.stats.TokenCounters;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.engine.PromptSize;
import io.rhizome.node.serving.engine.RequestBody;
import io.rhizome.node.serving.engine.ResponseOrigin;
import io.rhizome.scheduler.Priority;
import io.rhizome.scheduler.Request;
import java.util.EnumSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Passes an engine's answer on and accounts for it: it reports the outcome to a rollout's trial,
 * charges the tokens, and ends the tenant's permit. All this happens before the client sees the
 * end, so its next request finds the accounts up to date.
 */
final class AccountedStream implements StreamReply {
  private static final int FIRST_ERROR_STATUS = 400;

  /** After these errors an engine may have worked on the prompt, although it sent nothing. */
  private static final Set<ErrorCode> ABANDONED =
      EnumSet.of(ErrorCode.CANCELLED, ErrorCode.DEADLINE_EXCEEDED);

  /** Bounds the charge for a prompt that no engine has confirmed, and that may fit no context. */
  private static final long MAX_ABANDONED_TOKENS = 32_768;

  private final Ingress.Dependencies parts;
  private final Request request;
  private final Permit permit;
  private final TrialRequest trial;
  private final StreamReply reply;

  /** Null if the request costs no tokens: it is for tensors, or the engine refused it. */
  private @Nullable AnswerMeter meter;

  /** A stored response was charged when it was made, unless that happened in the background. */
  private final boolean namesStoredResponse;

  private boolean countsCuts = true;
  private String servedBy = "";

  AccountedStream(
      Ingress.Dependencies parts,
      InboundStream inbound,
      boolean usesTokens,
      Permit permit,
      TrialRequest trial,
      StreamReply reply) {
    this.parts = parts;
    this.request = inbound.request();
    this.permit = permit;
    this.trial = trial;
    this.reply = reply;
    EngineRequest message = inbound.message();
    this.namesStoredResponse = ResponseOrigin.isStoredPath(message.path());
    // The size of a form's files says nothing about tokens.
    int promptBytes =
        RequestBody.isForm(message.headers()) ? 0 : PromptSize.textBytes(message.body());
    this.meter = usesTokens ? new AnswerMeter(promptBytes, parts.runtime().nanos()) : null;
  }

  /** Leaves the counting of cut texts to {@link TruncationGuard}, and returns this stream. */
  AccountedStream ofTask() {
    countsCuts = false;
    return this;
  }

  @Override
  public void onHead(int status, Map<String, String> headers) {
    String cut = headers.get(Truncation.HEADER);
    if (cut != null && countsCuts) {
      parts.serving().counters().addTruncated(request.model(), Truncation.parse(cut).size());
    }
    // A shared answer names several nodes, whose combinations would be too many labels.
    servedBy = headers.getOrDefault(SERVED_BY, "").split(",", 2)[0];
    if (status >= FIRST_ERROR_STATUS) {
      meter = null;
      if (status == ErrorCode.INVALID.http() || status == ErrorCode.MODEL_FAILED.http()) {
        trial.endWithModelError();
      } else {
        trial.end(false);
      }
    }
    reply.onHead(status, headers);
  }

  @Override
  public void onChunk(byte[] bytes) {
    if (meter != null) {
      meter.add(bytes, parts.runtime().nanos());
    }
    // The receiver may find an error in the chunk, and end the trial first.
    reply.onChunk(bytes);
    trial.end(true);
  }

  @Override
  public void onCompleted() {
    close(false);
    reply.onCompleted();
  }

  @Override
  public void fail(ServingError error) {
    // Batch requests time out while they wait behind others, and are then sent again.
    boolean waitedOnly =
        request.priority() == Priority.BATCH && error.code() == ErrorCode.DEADLINE_EXCEEDED;
    close(ABANDONED.contains(error.code()) && !waitedOnly);
    reply.fail(error);
  }

  private void close(boolean abandoned) {
    trial.end(false);
    permit.end();
    if (meter == null
        || !(meter.hasAnswer() || abandoned)
        || (namesStoredResponse && !meter.reportsBackgroundWork())) {
      return;
    }
    String tenant = request.client().tenant();
    long input = meter.hasAnswer() ? meter.input() : Math.min(meter.input(), MAX_ABANDONED_TOKENS);
    parts.access().countTokens(tenant, input + meter.output());
    TokenCounters counters = parts.serving().counters().tokens();
    TokenCounters.User user = new TokenCounters.User(request.model(), tenant, servedBy);
    OpenMinute minute = parts.serving().counters().minute();
    minute.addTokens(request.model(), input, meter.output());
    if (meter.hasAnswer()) {
      minute.addFirstToken(request.model(), meter.firstTokenNanos());
      counters.add(user, input, meter.output(), meter.firstTokenNanos(), meter.outputNanos());
    } else {
      counters.addUnanswered(user, input);
    }
  }
}
