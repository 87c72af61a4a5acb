// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cluster;

import io.rhizome.node.identity.admission.AdmissionFile;
import io.rhizome.node.identity.admission.Admissions;
import io.rhizome.node.runtime.BackgroundTask;
import java.io.IOException;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps on disk who belongs to the mesh, one write at a time. Any thread. */
public final class AdmissionsWriter {
  private static final Logger log = LoggerFactory.getLogger(AdmissionsWriter.class);

  private final AdmissionFile file;
  private final Supplier<Admissions> newest;
  private final BackgroundTask writing;
  private volatile Admissions kept;
  private volatile boolean failed;

  /** A writer for a file that has what is newest now. */
  public AdmissionsWriter(AdmissionFile file, Supplier<Admissions> newest, Executor blocking) {
    this.file = file;
    this.newest = newest;
    this.writing = new BackgroundTask(blocking, this::write);
    this.kept = newest.get();
  }

  /**
   * Writes what is newest, unless the file has it. Does not block; to be called now and then, for a
   * write may fail.
   */
  public void update() {
    if (kept != newest.get()) {
      writing.start();
    }
  }

  private void write() {
    Admissions next = newest.get();
    try {
      file.save(next);
      kept = next;
      failed = false;
    } catch (IOException e) {
      if (!failed) {
        log.error("cannot keep who belongs to the mesh, and goes on trying: {}", e.getMessage());
      }
      failed = true;
    }
  }
}
