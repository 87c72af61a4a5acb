// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.batch;

import io.grpc.stub.ServerCallStreamObserver;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.base.runtime.Timers;
import io.rhizome.node.jobs.ItemResult;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobException.Code;
import io.rhizome.node.jobs.ResultPages;
import io.rhizome.v1.JobResult;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;

/** Sends a job's results page by page, as flow control and memory allow. May block. */
final class ResultSender implements Runnable {
  private static final long WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private final ResultPages pages;
  private final ServerCallStreamObserver<JobResult> out;
  private final boolean inBlocks;
  private final Timers timers;
  private final Executor blocking;
  private final InFlightBytes.Hold memory;
  private long pageBytes;
  private boolean ended;

  /** Creates a sender that reserves memory from {@code inFlight}. */
  ResultSender(
      ResultPages pages,
      boolean inBlocks,
      ServerCallStreamObserver<JobResult> out,
      InFlightBytes inFlight,
      Timers timers,
      Executor blocking) {
    this.pages = pages;
    this.inBlocks = inBlocks;
    this.out = out;
    this.timers = timers;
    this.blocking = blocking;
    this.memory = inFlight.sending(this::onEvicted);
    out.setOnCancelHandler(memory::close);
    out.setOnCloseHandler(memory::close);
  }

  private void onEvicted() {
    runSoon(() -> fail(new JobException(Code.UNAVAILABLE, "the client reads too slowly")));
  }

  private void runSoon(Runnable task) {
    var _ = timers.schedule(() -> runNow(task), WAIT_NANOS);
  }

  private void runNow(Runnable task) {
    try {
      blocking.execute(task);
    } catch (RejectedExecutionException e) {
      runSoon(task);
    }
  }

  private synchronized void fail(Exception why) {
    if (!ended) {
      ended = true;
      out.onError(JobErrors.toStatus(why));
      memory.close();
    }
  }

  @Override
  public synchronized void run() {
    try {
      while (!ended && out.isReady()) {
        memory.onClientRead();
        memory.shrink(pageBytes);
        pageBytes = pages.mostBytes();
        if (!memory.growInTurn(pageBytes)) {
          pageBytes = 0;
          runSoon(this);
          return;
        }
        sendPage();
      }
    } catch (JobException | RuntimeException e) {
      fail(e);
    }
  }

  private void sendPage() throws JobException {
    List<ItemResult> page = pages.next();
    long bytes = page.stream().mapToLong(result -> result.value().length).sum();
    memory.shrink(pageBytes - bytes);
    pageBytes = bytes;
    if (inBlocks) {
      JobMessages.blocks(pages, page).forEach(out::onNext);
    } else {
      page.forEach(result -> out.onNext(JobMessages.result(pages, result)));
    }
    memory.awaitClient(bytes);
    if (pages.ended()) {
      ended = true;
      out.onCompleted();
    }
  }
}
