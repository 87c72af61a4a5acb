// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.backend;

import io.rhizome.node.executor.devices.HostSystem;
import java.io.Closeable;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;

/** A file that is mapped for reading. Nothing may use its bytes after {@link #close}. */
public record MappedFile(ByteBuffer bytes) implements Closeable {
  public static MappedFile open(Path file) throws IOException {
    try (FileChannel in = FileChannel.open(file)) {
      return new MappedFile(in.map(FileChannel.MapMode.READ_ONLY, 0, in.size()));
    }
  }

  /** Windows cannot delete a mapped file, so there the mapping must not wait for the collector. */
  @Override
  public void close() throws IOException {
    if (HostSystem.WINDOWS) {
      unmap();
    }
  }

  /** Ends the mapping now, so that the pages that were read stop counting as this process's. */
  public void unmap() throws IOException {
    try {
      Class<?> unsafe = Class.forName("sun.misc.Unsafe");
      Field instance = unsafe.getDeclaredField("theUnsafe");
      instance.setAccessible(true);
      unsafe.getMethod("invokeCleaner", ByteBuffer.class).invoke(instance.get(null), bytes);
    } catch (ReflectiveOperationException e) {
      throw new IOException("this Java cannot unmap a model's file; use Java 25", e);
    }
  }
}
