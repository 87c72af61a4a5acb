// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sources;

/** The means with which {@code ffmpeg} decodes a stream, in the order in which they are tried. */
enum Decoding {
  /** The decoder that the pipeline names, if it names one. */
  NAMED,

  /** Costs least, and holds no frame back. */
  ONE_THREAD,

  /** The machine's hardware decoder if one opens, and else several threads. */
  HARDWARE,

  THREADS;

  /** Each thread delays the frames by one, and keeps its own references. */
  private static final int MAX_THREADS = 8;

  int threads() {
    return this == ONE_THREAD
        ? 1
        : Math.min(MAX_THREADS, Runtime.getRuntime().availableProcessors());
  }
}
