// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.batch;

import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.jobs.ItemResult;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.ResultPages;
import io.rhizome.node.serving.api.json.InferResponseWriter;
import io.rhizome.node.serving.api.json.JobResultWriter;
import io.rhizome.node.serving.ports.rest.PieceSender;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Encodes a job's results as JSON lines. Buffers one page of results, within the memory budget, and
 * one piece of JSON. Blocks; not thread-safe.
 */
final class JobResults implements PieceSender.Pieces {
  private final ResultPages pages;
  private final InFlightBytes.Hold hold;
  private Iterator<ItemResult> page = List.<ItemResult>of().iterator();
  private long pageBytes;
  private @Nullable JobResultWriter line;

  /** Writes those results; {@code hold} counts the memory of the current page. */
  JobResults(ResultPages pages, InFlightBytes.Hold hold) {
    this.pages = pages;
    this.hold = hold;
  }

  @Override
  public byte @Nullable [] next() throws IOException, JobException {
    ByteArrayOutputStream piece = new ByteArrayOutputStream();
    while (piece.size() < InferResponseWriter.PIECE_BYTES) {
      if (line != null) {
        byte[] part = line.next();
        piece.writeBytes(part);
        line = part.length == 0 ? null : line;
      } else if (page.hasNext()) {
        line = new JobResultWriter(JobMessages.result(pages, page.next()));
      } else if (pages.ended()) {
        break;
      } else if (piece.size() > 0) {
        // The current piece is sent before the next page is read.
        break;
      } else if (!readPage()) {
        return null;
      }
    }
    return piece.toByteArray();
  }

  /** Reads the next page. Returns false if no memory is available now. */
  boolean readPage() throws JobException {
    // Drop the previous page before waiting for memory.
    page = Collections.emptyIterator();
    hold.shrink(pageBytes);
    pageBytes = pages.mostBytes();
    if (!hold.growInTurn(pageBytes)) {
      pageBytes = 0;
      return false;
    }
    List<ItemResult> results = pages.next();
    long bytes = results.stream().mapToLong(result -> result.value().length).sum();
    hold.shrink(pageBytes - bytes);
    pageBytes = bytes;
    page = results.iterator();
    return true;
  }
}
