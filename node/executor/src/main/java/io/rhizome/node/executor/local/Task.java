// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.local;

import io.rhizome.node.executor.Executor.Cancellable;
import io.rhizome.node.executor.Executor.Inference;
import io.rhizome.node.executor.Executor.Responses;
import io.rhizome.node.executor.Executor.Times;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.executor.Requester;
import io.rhizome.node.executor.StopSignal;
import io.rhizome.node.executor.TaskOptions;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.Tensors;
import io.rhizome.node.executor.tasks.TruncatedRows;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An admitted request.
 *
 * <pre>
 * QUEUED    -- a worker takes it ------------------> RUNNING
 * QUEUED    -- cancel, close ----------------------> ENDED     CANCELLED, CLOSED
 * RUNNING   -- deadline passed before it ran ------> ENDED     DEADLINE_EXCEEDED
 * RUNNING   -- cancel -----------------------------> ABANDONED
 * RUNNING   -- deadline passed between parts ------> ENDED     DEADLINE_EXCEEDED
 * RUNNING   -- the model returns ------------------> ENDED     response, or its failure
 * ABANDONED -- the model stops or returns ---------> ENDED     CANCELLED
 * </pre>
 *
 * <p>The thread that moves the task to ENDED releases its slot and then invokes the callbacks. So
 * there is exactly one terminal callback, and the load that it observes excludes its own request.
 */
final class Task implements Runnable, Cancellable {
  private static final Logger log = LoggerFactory.getLogger(Task.class);

  private enum State {
    QUEUED,
    RUNNING,
    ABANDONED,
    ENDED
  }

  /** The executor operations that a task uses. */
  interface Owner {

    /** Releases the slot of a task that has ended. */
    void ended(Task task);

    /** Returns the time on the scale of deadlines. */
    long nowNanos();
  }

  private final AtomicReference<State> state = new AtomicReference<>(State.QUEUED);
  private final Owner owner;
  private final ResidentModel resident;
  private final Inference request;
  private final List<Tensor> inputs;
  private final Responses responses;

  /** The memory that is reserved for copies of the inputs. */
  final long copiedBytes;

  private volatile @Nullable StopSignal stop;
  private volatile Runnable dequeue = () -> {};
  private @Nullable RunClock clock;

  Task(
      Owner owner,
      ResidentModel resident,
      Inference request,
      List<Tensor> inputs,
      long copiedBytes,
      Responses responses) {
    this.copiedBytes = copiedBytes;
    this.owner = owner;
    this.resident = resident;
    this.request = request;
    this.inputs = inputs;
    this.responses = responses;
  }

  Requester requester() {
    return request.requester();
  }

  /** Sets the action that removes the task from the workers' queue. */
  void setDequeue(Runnable action) {
    dequeue = action;
  }

  ResidentModel resident() {
    return resident;
  }

  @Override
  public void run() {
    if (begin()) {
      runAlone();
    }
  }

  /** Moves the task to RUNNING. Returns false if it already ended or its deadline has passed. */
  boolean begin() {
    if (!state.compareAndSet(State.QUEUED, State.RUNNING)) {
      return false;
    }
    if (isExpired()) {
      end(null, deadlineExceeded("while the request waited"));
      return false;
    }
    call(responses::onStarted);
    return true;
  }

  /** Runs the started task without batching, unless it has since been cancelled or expired. */
  void runAlone() {
    if (isUnwanted()) {
      end(null, deadlineExceeded("while the request waited"));
      return;
    }
    List<Tensor> outputs = null;
    InferenceException failure = null;
    try {
      outputs = runModel(inputs, List.of(this));
    } catch (InferenceException e) {
      failure = isExpired() ? deadlineExceeded("while the model ran") : e;
    } catch (OutOfMemoryError e) {
      failure = new InferenceException(Code.OUT_OF_MEMORY, "not enough memory to run", e);
    } catch (RuntimeException | Error e) {
      log.error("engine of model {} failed", resident.manifest().name(), e);
      failure = new InferenceException(Code.MODEL_FAILED, "the engine failed: " + e, e);
    }
    if (outputs == null) {
      end(null, failure);
    } else {
      finish(outputs);
    }
  }

  /**
   * Runs the model on the given rows, with this request's output selection. Stops early once all
   * the tasks that the rows belong to are cancelled or expired.
   */
  List<Tensor> runModel(List<Tensor> rows, List<Task> tasks) throws InferenceException {
    StopSignal shared = new StopSignal(() -> areUnwanted(tasks));
    RunClock sharedClock = new RunClock(owner::nowNanos);
    for (Task task : tasks) {
      task.stop = shared;
      task.clock = sharedClock;
    }
    return resident
        .steps()
        .run(
            rows,
            new TaskOptions(request.outputs(), request.textTokens(), request.prompt()),
            resident.calls(shared, sharedClock));
  }

  private static boolean areUnwanted(List<Task> tasks) {
    for (Task task : tasks) {
      if (!task.isUnwanted()) {
        return false;
      }
    }
    return true;
  }

  private boolean isUnwanted() {
    return state.get() == State.ABANDONED || isExpired();
  }

  /** Completes the started task with the model's outputs. */
  void finish(List<Tensor> outputs) {
    try {
      resident.steps().requireNumbers(inputs, outputs);
      end(
          request.classes().isEmpty()
              ? outputs
              : resident.steps().topClasses().apply(outputs, request.classes()),
          isExpired() ? deadlineExceeded("while the model ran") : null);
    } catch (InferenceException e) {
      end(null, e);
    }
  }

  List<Tensor> inputs() {
    return inputs;
  }

  @Override
  public void cancel() {
    if (drop(Code.CANCELLED, "cancelled while it waited")) {
      return;
    }
    state.compareAndSet(State.RUNNING, State.ABANDONED);
    StopSignal running = stop;
    if (running != null) {
      running.abortIfRaised();
    }
  }

  /** Fails the task if it is still queued. Returns whether it did. */
  boolean drop(Code code, String message) {
    if (!state.compareAndSet(State.QUEUED, State.ENDED)) {
      return false;
    }
    dequeue.run();
    owner.ended(this);
    fail(responses, new InferenceException(code, message));
    return true;
  }

  /** Invokes the failure callback and logs anything that it throws. */
  static void fail(Responses responses, InferenceException failure) {
    call(() -> responses.onFailed(failure));
  }

  private void end(@Nullable List<Tensor> outputs, @Nullable InferenceException failure) {
    State before = state.getAndSet(State.ENDED);
    owner.ended(this);
    if (before == State.ABANDONED) {
      fail(responses, new InferenceException(Code.CANCELLED, "cancelled while it ran"));
    } else if (failure != null) {
      fail(responses, failure);
    } else if (outputs != null) {
      List<Integer> truncated = TruncatedRows.in(outputs);
      if (!truncated.isEmpty()) {
        call(() -> responses.onTruncated(truncated, resident.steps().tokenLimit()));
      }
      List<Tensor> wanted = Tensors.select(TruncatedRows.without(outputs), request.outputs());
      if (clock != null) {
        Times times = clock.read();
        call(() -> responses.onTimed(times));
      }
      call(() -> responses.onResponse(wanted));
      call(responses::onCompleted);
    }
  }

  private boolean isExpired() {
    return owner.nowNanos() - request.deadlineNanos() >= 0;
  }

  private static InferenceException deadlineExceeded(String when) {
    return new InferenceException(Code.DEADLINE_EXCEEDED, "the deadline passed " + when);
  }

  private static void call(Runnable callback) {
    try {
      callback.run();
    } catch (RuntimeException | Error e) {
      log.error("a response callback threw", e);
    }
  }
}
