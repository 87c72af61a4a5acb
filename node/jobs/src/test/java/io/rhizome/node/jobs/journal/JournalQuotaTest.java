// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.jobs.JobException;
import io.rhizome.store.DiskReserve;
import java.nio.file.FileStore;
import java.nio.file.attribute.FileAttributeView;
import java.nio.file.attribute.FileStoreAttributeView;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class JournalQuotaTest {
  private static final long MIB = 1 << 20;

  /** A disk with a fixed size and adjustable free space. */
  private static final class Disk extends FileStore {
    private final long bytes;
    long free;

    Disk(long bytes) {
      this.bytes = bytes;
    }

    @Override
    public String name() {
      return "disk";
    }

    @Override
    public String type() {
      return "test";
    }

    @Override
    public boolean isReadOnly() {
      return false;
    }

    @Override
    public long getTotalSpace() {
      return bytes;
    }

    @Override
    public long getUsableSpace() {
      return free;
    }

    @Override
    public long getUnallocatedSpace() {
      return free;
    }

    @Override
    public boolean supportsFileAttributeView(Class<? extends FileAttributeView> type) {
      return false;
    }

    @Override
    public boolean supportsFileAttributeView(String name) {
      return false;
    }

    @Override
    public <V extends FileStoreAttributeView> @Nullable V getFileStoreAttributeView(Class<V> type) {
      return null;
    }

    @Override
    public Object getAttribute(String attribute) {
      throw new UnsupportedOperationException(attribute);
    }
  }

  private static void assertLeaves(long reserve, long diskBytes) throws JobException {
    Disk disk = new Disk(diskBytes);
    JournalQuota room = new JournalQuota(Long.MAX_VALUE / 2, new DiskReserve(disk), List.of());
    disk.free = reserve + 9;
    room.require(1, 9);
    assertThat(room.denialReason()).isEmpty();
    assertThatThrownBy(() -> room.require(1, 10))
        .isInstanceOfSatisfying(
            JobException.class, e -> assertThat(e.code()).isEqualTo(JobException.Code.FULL))
        .hasMessageContaining("no space left");
    disk.free = reserve - 1;
    assertThat(room.denialReason().orElseThrow()).contains("kept free for policy");
    disk.free = reserve;
    assertThat(room.denialReason()).as("there is room again").isEmpty();
  }

  @Test
  void reservesDiskSpaceForPolicy() throws Exception {
    assertLeaves(256 * MIB, 100_000 * MIB);
    assertLeaves(24 * MIB, 192 * MIB);
  }
}
