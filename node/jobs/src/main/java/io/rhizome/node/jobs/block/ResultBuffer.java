// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.block;

import io.rhizome.node.jobs.ItemResult;
import io.rhizome.node.jobs.ItemResult.Kind;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.SliceResults;
import io.rhizome.store.Digest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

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

  private final Files files;
  private final SortedMap<Integer, ItemResult> results = new TreeMap<>();

  /** The answers that are in neither a file nor the store. */
  private final List<ItemResult> loose = new ArrayList<>();

  private long looseBytes;
  private long bytesInStore;

  /** Writes the files of one job. */
  public interface Files {
    /** Returns the content's digest once a majority has it on disk. The item names it in errors. */
    Digest keep(int item, byte[] content) throws JobException, IOException;
  }

  public ResultBuffer(Files files) {
    this.files = files;
  }

  /** Adds the results that the store has already. */
  public void addStored(List<ItemResult> stored) {
    for (ItemResult result : stored) {
      results.put(result.item(), result);
      bytesInStore += result.kind() == Kind.ANSWER ? result.value().length : 0;
    }
  }

  public void addError(int item, String why) {
    results.put(item, ItemResult.error(item, why));
  }

  /** Adds an encoded {@code ModelInferResponse}. May write a file. */
  public void addAnswer(int item, byte[] answer) throws JobException, IOException {
    ItemResult result = new ItemResult(item, Kind.ANSWER, answer);
    if (result.isLarge()) {
      results.put(item, new ItemResult(item, Kind.STORED, files.keep(item, answer).bytes()));
      return;
    }
    results.put(item, result);
    loose.add(result);
    looseBytes += answer.length;
    if (looseBytes >= PACK_BYTES) {
      pack();
    }
  }

  public boolean has(int item) {
    return results.containsKey(item);
  }

  public int size() {
    return results.size();
  }

  /** Returns all results in item order, in the form that the store takes. May write a file. */
  public List<ItemResult> toStore() throws JobException, IOException {
    if (!loose.isEmpty() && bytesInStore + looseBytes >= PACK_BYTES) {
      pack();
    }
    bytesInStore += looseBytes;
    clearLoose();
    return List.copyOf(results.values());
  }

  private void pack() throws JobException, IOException {
    byte[] digest = files.keep(loose.get(0).item(), SliceResults.encode(loose)).bytes();
    loose.forEach(
        answer -> results.put(answer.item(), new ItemResult(answer.item(), Kind.PACKED, digest)));
    clearLoose();
  }

  private void clearLoose() {
    loose.clear();
    looseBytes = 0;
  }
}
