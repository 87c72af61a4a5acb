// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.support;

import io.rhizome.store.Digest;

/**
 * The progress of a model load.
 *
 * @param bytesDone the bytes of the model's files that are on disk
 * @param bytesTotal the size of all its files
 * @param bytesFetched while fetching, the bytes received from peers during this load
 * @param peers the number of peers that are sending
 * @param manifest the manifest's digest
 * @param version the version counter
 */
public record LoadProgress(
    Stage stage,
    long bytesDone,
    long bytesTotal,
    long bytesFetched,
    int peers,
    Digest manifest,
    long version) {
  /** The stages in order. A stored model skips the first. */
  public enum Stage {
    /** The files are downloaded from peers. */
    FETCHING,
    /** The files are checked against their digests. */
    VERIFYING,
    /** The engine loads and warms up the model. */
    LOADING,
    /** Requests are served. */
    READY
  }
}
