// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.disk;

import static io.rhizome.storm.jvm.Hook.Kind.AFTER;
import static io.rhizome.storm.jvm.Hook.Kind.BEFORE;
import static io.rhizome.storm.jvm.Hook.Kind.BODY;
import static io.rhizome.storm.jvm.Hook.Kind.CALL;
import static io.rhizome.storm.jvm.Hook.Kind.FIELD;

import io.rhizome.storm.jvm.Hook;
import io.rhizome.storm.jvm.Host;
import io.rhizome.storm.jvm.Scheduler;
import io.rhizome.storm.jvm.ThreadHooks;
import io.rhizome.storm.jvm.VirtualProcess;
import java.io.Closeable;
import java.io.File;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.FileStore;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.util.Arrays;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Shows each write and sync to its {@link VirtualDisk}, and hides what would differ between runs:
 * free space, time stamps, the order of a directory, and the kernel's own files.
 */
public final class DiskHooks {
  private static final String PROVIDER = "sun/nio/fs/UnixFileSystemProvider.";
  private static final String CHANNEL = "sun/nio/ch/FileChannelImpl.";
  private static final String FILE = "java/io/RandomAccessFile.";
  private static final String ATTRIBUTES = "[Ljava/nio/file/attribute/FileAttribute;";
  private static final String FROM_TO =
      "(Ljava/nio/file/Path;Ljava/nio/file/Path;[Ljava/nio/file/CopyOption;)V";
  private static final String OPEN_CHANNEL =
      PROVIDER
          + "newFileChannel(Ljava/nio/file/Path;Ljava/util/Set;"
          + ATTRIBUTES
          + ")Ljava/nio/channels/FileChannel;";
  private static final String OPEN_FILE = FILE + "<init>(Ljava/io/File;Ljava/lang/String;Z)V";
  private static final String LIST =
      PROVIDER
          + "newDirectoryStream(Ljava/nio/file/Path;Ljava/nio/file/DirectoryStream$Filter;)"
          + "Ljava/nio/file/DirectoryStream;";

  /** The time of a sync, in which other threads run and the power can fail. */
  private static final long SYNC_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

  /** The files that are open for writing, by their channel, descriptor or RandomAccessFile. */
  private static final IdentityHashMap<Object, Opened> OPENED = new IdentityHashMap<>();

  private static final IdentityHashMap<FileStore, VirtualDisk> STORES = new IdentityHashMap<>();
  private static boolean creating;
  private static boolean unwatched;

  private record Opened(Path path, DiskFile file, boolean syncsWrites) {
    void beforeWrite(long size, long position, long length) throws IOException {
      file.beforeWrite(path, size, position, length);
      if (syncsWrites) {
        file.sync();
      }
    }
  }

  private DiskHooks() {}

  @Hook(kind = BEFORE, of = OPEN_CHANNEL)
  public static void beforeOpen(Object provider, Path path, Set<? extends OpenOption> options)
      throws IOException {
    hideKernel(provider, path);
    VirtualDisk disk = writes(options) ? VirtualDisk.of(path) : null;
    if (disk != null) {
      disk.requireWritable(path);
      creating = !Files.exists(path);
      if (!creating && options.contains(StandardOpenOption.TRUNCATE_EXISTING)) {
        disk.file(path, false).beforeResize(path, Files.size(path), 0);
      }
    }
  }

  @Hook(kind = AFTER, of = OPEN_CHANNEL)
  public static Object afterOpen(
      Object channel, Object provider, Path path, Set<? extends OpenOption> options)
      throws IOException {
    VirtualDisk disk = writes(options) ? VirtualDisk.of(path) : null;
    if (disk != null && Files.exists(path)) {
      boolean syncs =
          options.contains(StandardOpenOption.DSYNC) || options.contains(StandardOpenOption.SYNC);
      watch((Closeable) channel, new Opened(path, disk.file(path, creating), syncs), channel);
    } else if (path.endsWith(".lock")) {
      // A node on a read-only disk locks a file that it only reads.
      closeWithProcess((Closeable) channel, () -> {});
    } else if (writes(options)) {
      VirtualDisk.forget(path);
    }
    return channel;
  }

  private static boolean writes(Set<? extends OpenOption> options) {
    return options.contains(StandardOpenOption.WRITE)
        || options.contains(StandardOpenOption.APPEND);
  }

  @Hook(kind = BEFORE, of = FILE + "open(Ljava/lang/String;I)V")
  public static void beforeOpenFile(Object file, String name, int mode) throws IOException {
    VirtualDisk disk = mode == 1 || unwatched ? null : VirtualDisk.of(Path.of(name));
    if (disk != null) {
      try {
        disk.requireWritable(name);
      } catch (FileSystemException e) {
        throw new FileNotFoundException(name + " (" + e.getReason() + ")");
      }
      creating = !new File(name).exists();
    }
  }

  @Hook(kind = AFTER, of = OPEN_FILE)
  public static void afterOpenFile(RandomAccessFile file, File name, String mode)
      throws IOException {
    VirtualDisk disk = mode.equals("r") || unwatched ? null : VirtualDisk.of(name.toPath());
    if (disk != null) {
      Opened opened =
          new Opened(name.toPath(), disk.file(name.toPath(), creating), !mode.equals("rw"));
      watch(file, opened, file, file.getFD(), file.getChannel());
    }
  }

  static RandomAccessFile openUnwatched(Path path) throws FileNotFoundException {
    unwatched = true;
    try {
      return new RandomAccessFile(path.toFile(), "rw");
    } finally {
      unwatched = false;
    }
  }

  /** Closes the file with its process, which also frees its lock. */
  private static void watch(Closeable file, Opened opened, Object... handles) {
    for (Object handle : handles) {
      OPENED.put(handle, opened);
    }
    closeWithProcess(file, () -> Arrays.stream(handles).forEach(OPENED::remove));
  }

  private static void closeWithProcess(Closeable file, Runnable forget) {
    VirtualProcess.current()
        .onEnd(() -> {
          forget.run();
          try {
            file.close();
          } catch (IOException e) {
            throw Scheduler.broken(e);
          }
        });
  }

  @Hook(kind = BEFORE, of = CHANNEL + "write(Ljava/nio/ByteBuffer;)I")
  public static void write(FileChannel channel, ByteBuffer bytes) throws IOException {
    writeRange(channel, -1, bytes.remaining());
  }

  @Hook(kind = BEFORE, of = CHANNEL + "write(Ljava/nio/ByteBuffer;J)I")
  public static void write(FileChannel channel, ByteBuffer bytes, long position)
      throws IOException {
    writeRange(channel, position, bytes.remaining());
  }

  @Hook(kind = BEFORE, of = CHANNEL + "write([Ljava/nio/ByteBuffer;II)J")
  public static void write(FileChannel channel, ByteBuffer[] all, int from, int count)
      throws IOException {
    writeRange(
        channel, -1, Arrays.stream(all, from, from + count).mapToLong(ByteBuffer::remaining).sum());
  }

  @Hook(kind = BEFORE, of = FILE + "write([BII)V")
  public static void write(RandomAccessFile file, byte[] bytes, int from, int length)
      throws IOException {
    writeFile(file, length);
  }

  @Hook(kind = BEFORE, of = FILE + "write([B)V")
  public static void write(RandomAccessFile file, byte[] bytes) throws IOException {
    writeFile(file, bytes.length);
  }

  @Hook(kind = BEFORE, of = FILE + "write(I)V")
  public static void write(RandomAccessFile file) throws IOException {
    writeFile(file, 1);
  }

  private static void writeFile(RandomAccessFile file, int length) throws IOException {
    Opened opened = OPENED.get(file);
    if (opened != null) {
      opened.beforeWrite(file.length(), file.getFilePointer(), length);
    }
  }

  /** The kernel would copy between two files without a write that the disk sees. */
  @Hook(
      kind = FIELD,
      of = {CHANNEL + "transferToDirectNotSupported", CHANNEL + "transferFromDirectNotSupported"})
  public static boolean copiesByWrites() {
    return true;
  }

  /** A negative position stands for the channel's own. */
  private static void writeRange(FileChannel channel, long position, long length)
      throws IOException {
    Opened opened = OPENED.get(channel);
    if (opened != null) {
      long at = position < 0 ? channel.position() : position;
      opened.beforeWrite(channel.size(), at, length);
    }
  }

  @Hook(kind = BEFORE, of = CHANNEL + "truncate(J)Ljava/nio/channels/FileChannel;")
  public static void truncate(FileChannel channel, long size) throws IOException {
    Opened opened = OPENED.get(channel);
    if (opened != null && size < channel.size()) {
      opened.file.beforeResize(opened.path, channel.size(), size);
    }
  }

  @Hook(kind = BEFORE, of = FILE + "setLength(J)V")
  public static void setLength(RandomAccessFile file, long size) throws IOException {
    Opened opened = OPENED.get(file);
    if (opened != null) {
      opened.file.beforeResize(opened.path, file.length(), size);
    }
  }

  @Hook(kind = BODY, of = CHANNEL + "force(Z)V")
  public static void force(FileChannel channel) throws IOException {
    if (!channel.isOpen()) {
      throw new ClosedChannelException();
    }
    sync(channel);
  }

  @Hook(kind = CALL, of = "java/io/FileDescriptor.sync()V")
  public static void sync(Object handle) {
    ThreadHooks.work(SYNC_NANOS);
    Opened opened = OPENED.get(handle);
    if (opened != null) {
      opened.file.sync();
    }
  }

  @Hook(kind = AFTER, of = PROVIDER + "copy" + FROM_TO)
  public static void afterCopy(Object provider, Path from, Path to) throws IOException {
    VirtualDisk.forget(to);
  }

  @Hook(
      kind = BEFORE,
      of = {PROVIDER + "move" + FROM_TO, PROVIDER + "implDelete(Ljava/nio/file/Path;Z)Z"})
  public static void changeEntry(Object provider, Path path) throws IOException {
    VirtualDisk disk = VirtualDisk.of(path);
    if (disk != null && Files.exists(path)) {
      disk.requireWritable(path);
    }
  }

  @Hook(kind = BEFORE, of = PROVIDER + "createDirectory(Ljava/nio/file/Path;" + ATTRIBUTES + ")V")
  public static void createDirectory(Object provider, Path path) throws IOException {
    VirtualDisk disk = VirtualDisk.of(path);
    if (disk != null && !Files.exists(path)) {
      disk.requireWritable(path);
    }
  }

  @Hook(kind = BEFORE, of = LIST)
  public static void hideKernel(Object provider, Path path) throws NoSuchFileException {
    if (path.startsWith("/proc") || path.startsWith("/sys")) {
      throw new NoSuchFileException(path.toString());
    }
  }

  @Hook(kind = AFTER, of = LIST)
  public static DirectoryStream<Path> sorted(DirectoryStream<Path> entries) throws IOException {
    Set<Path> names = new TreeSet<>();
    try (entries) {
      entries.forEach(names::add);
    }
    return new DirectoryStream<>() {
      @Override
      public Iterator<Path> iterator() {
        return names.iterator();
      }

      @Override
      public void close() {}
    };
  }

  @Hook(
      kind = BODY,
      of = "sun/nio/fs/UnixFileAttributes.lastModifiedTime()Ljava/nio/file/attribute/FileTime;")
  public static FileTime modified(BasicFileAttributes attributes) {
    DiskFile file = attributes.isRegularFile() ? VirtualDisk.find(attributes.fileKey()) : null;
    return file == null ? FileTime.fromMillis(Host.START_MILLIS) : file.modified();
  }

  @Hook(kind = CALL, of = "java/io/File.lastModified()J")
  public static long modifiedMillis(File file) throws IOException {
    return file.exists() ? Files.getLastModifiedTime(file.toPath()).toMillis() : 0;
  }

  @Hook(kind = CALL, of = "java/io/File.getUsableSpace()J")
  public static long usableSpace(File file) {
    return usableBytes(VirtualDisk.of(file.toPath()));
  }

  @Hook(
      kind = CALL,
      of = "java/nio/file/Files.getFileStore(Ljava/nio/file/Path;)Ljava/nio/file/FileStore;")
  public static FileStore store(Path path) throws IOException {
    FileStore store = Files.getFileStore(path);
    VirtualDisk disk = VirtualDisk.of(path);
    if (disk != null) {
      STORES.put(store, disk);
    }
    return store;
  }

  @Hook(kind = CALL, of = "java/nio/file/FileStore.getUsableSpace()J")
  public static long usableSpace(FileStore store) {
    return usableBytes(STORES.get(store));
  }

  private static long usableBytes(@Nullable VirtualDisk disk) {
    return disk == null ? VirtualDisk.TOTAL_BYTES : disk.usableBytes();
  }

  @Hook(
      kind = CALL,
      of = {"java/io/File.getTotalSpace()J", "java/nio/file/FileStore.getTotalSpace()J"})
  public static long totalSpace(Object disk) {
    return VirtualDisk.TOTAL_BYTES;
  }
}
