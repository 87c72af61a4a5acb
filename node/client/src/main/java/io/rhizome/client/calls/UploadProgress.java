// SPDX-License-Identifier: Apache-2.0
package io.rhizome.client.calls;

/** Is told how far an upload is, on the thread that uploads. */
@FunctionalInterface
public interface UploadProgress {
  /** Ignores all reports. */
  UploadProgress NONE = (sentBytes, totalBytes) -> {};

  /** Reports the bytes that were sent so far. The number falls if an upload is resumed. */
  void sent(long sentBytes, long totalBytes);
}
