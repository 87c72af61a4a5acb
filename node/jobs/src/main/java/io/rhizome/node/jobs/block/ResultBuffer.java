// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.block;

import io.rhizome.node.jobs.ItemResult;
import io.rhizome.node.jobs.ItemResult.Kind;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.Slice;
import io.rhizome.node.jobs.SliceResults;
import io.rhizome.store.Digest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The results of one slice, on their way to the store. Those are one entry there, which must stay
 * small. So a large answer becomes a file of the journal, and so does a pack of many small ones.
 * Their results then hold the file's digest. Not thread-safe.
 */
public final class ResultBuffer {
  /**
   * The answers of a slice stay in the store below this size. A slice with blocks of one item never
   * reaches it, so a node of release 0.6 never meets a pack.
   */
  public static final int PACK_BYTES = 768 << 10;

  /**
   * Once a slice's errors have this size, further ones are shortened. Even the errors of a whole
   * slice then fit one record of the store's log, which has at most 8 MiB.
   */
  static final int FULL_ERRORS_BYTES = 2 << 20;

  static final int SHORT_ERROR_BYTES = 200;

  private final Files files;
  private final int first;
  private final @Nullable ItemResult[] results;
  private int size;

  /** The answers that are in neither a file nor the store. */
  private final List<ItemResult> loose = new ArrayList<>();

  private long looseBytes;
  private long bytesInStore;
  private long errorBytes;

  /** Writes the files of one job. */
  public interface Files {
    /** Returns the content's digest once a majority has it on disk. The item names it in errors. */
    Digest keep(int item, byte[] content) throws JobException, IOException;
  }

  public ResultBuffer(Slice slice, Files files) {
    this.first = slice.first();
    this.results = new ItemResult[slice.count()];
    this.files = files;
  }

  /** Adds the results that the store has already. */
  public void addStored(List<ItemResult> stored) {
    for (ItemResult result : stored) {
      put(result);
      errorBytes += result.failed() ? result.value().length : 0;
      bytesInStore += result.kind() == Kind.ANSWER ? result.value().length : 0;
    }
  }

  public void addError(int item, String why) {
    ItemResult error =
        errorBytes < FULL_ERRORS_BYTES
            ? ItemResult.error(item, why)
            : ItemResult.error(item, why, SHORT_ERROR_BYTES);
    errorBytes += error.value().length;
    put(error);
  }

  /** Adds an encoded {@code ModelInferResponse}. May write a file. */
  public void addAnswer(int item, byte[] answer) throws JobException, IOException {
    ItemResult result = new ItemResult(item, Kind.ANSWER, answer);
    if (result.isLarge()) {
      put(new ItemResult(item, Kind.STORED, files.keep(item, answer).bytes()));
      return;
    }
    put(result);
    loose.add(result);
    looseBytes += answer.length;
    if (looseBytes >= PACK_BYTES) {
      pack();
    }
  }

  public boolean has(int item) {
    return results[item - first] != null;
  }

  public int size() {
    return size;
  }

  /** Returns all results in item order, in the form that the store takes. May write a file. */
  public List<ItemResult> toStore() throws JobException, IOException {
    if (!loose.isEmpty() && bytesInStore + looseBytes >= PACK_BYTES) {
      pack();
    }
    bytesInStore += looseBytes;
    clearLoose();
    return Arrays.stream(results).filter(Objects::nonNull).toList();
  }

  private void put(ItemResult result) {
    size += has(result.item()) ? 0 : 1;
    results[result.item() - first] = result;
  }

  private void pack() throws JobException, IOException {
    byte[] digest = files.keep(loose.get(0).item(), SliceResults.encode(loose)).bytes();
    loose.forEach(answer -> put(new ItemResult(answer.item(), Kind.PACKED, digest)));
    clearLoose();
  }

  private void clearLoose() {
    loose.clear();
    looseBytes = 0;
  }
}
