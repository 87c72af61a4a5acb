// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.gpu;

import io.rhizome.node.executor.backend.OnnxRuntime;
import io.rhizome.node.executor.backend.TorchBackend;
import io.rhizome.node.executor.devices.GpuLibrary;
import io.rhizome.node.executor.devices.HostSystem;
import io.rhizome.store.DurableFiles;
import io.rhizome.store.FileTrees;
import io.rhizome.store.platform.DirectoryEntries;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Collections;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/**
 * The directory of a node's GPU libraries. A library is unpacked under another name and then
 * renamed, so a node never sees a part of one.
 */
record LibraryStore(Path directory) {
  /** Matches a shared library in a wheel or a jar, and groups its file name. */
  private static final Pattern SHARED_LIBRARY =
      Pattern.compile(".*/(lib[\\w-]+\\.(so[.\\d]*|dylib)|\\w+\\.dll)");

  /** Matches the libraries that no node loads, some of which would do harm. */
  private static final Pattern UNUSED =
      Pattern.compile(
          "win-x64|nvblas|cufftw|cufile_rdma|cusolverMg|checkpoint|nvperf|pcsampling|tensorrt"
              + "|libshm|torch_python|tbbmalloc_proxy|(tensorflow|lite|paddle|pytorch|jax|gguf)_frontend");

  /** Matches the directory of a library of any release. */
  private static final Pattern OF_ANY_RELEASE =
      Pattern.compile("(cuda|onnxruntime-\\w+|openvino|pytorch-cuda|llama\\.cpp)-[\\d.]+");

  private interface Filling {
    void fill(Path draft) throws IOException, InterruptedException;
  }

  /** Returns the place of downloads. They stay until their library is installed. */
  Path downloads() {
    return directory.resolve("downloads");
  }

  boolean has(GpuLibrary library) {
    return library.find(directory).isPresent();
  }

  /** Installs a library from its verified archives. */
  void install(GpuLibrary library, List<Path> archives) throws IOException, InterruptedException {
    replace(
        library,
        draft -> {
          if (library == GpuLibrary.LLAMA) {
            CondaPackages.install(archives, draft, directory.resolve("conda.part"));
          } else {
            Files.createDirectories(draft);
            for (Path archive : archives) {
              unpackLibraries(archive, draft);
            }
          }
          if (library == GpuLibrary.PYTORCH_CUDA) {
            TorchBackend.copyCudaBinding(draft);
          }
        });
  }

  /** Installs a vendor's build of ONNX Runtime for CUDA, from the wheel that holds it. */
  void installVendorWheel(Path wheel) throws IOException, InterruptedException {
    replace(
        GpuLibrary.ONNX_CUDA,
        draft -> {
          unpackLibraries(wheel, Files.createDirectories(draft));
          Path runtime = draft.resolve("libonnxruntime.so." + GpuLibrary.ONNX_CUDA.version());
          if (!Files.exists(runtime)
              || !Files.exists(draft.resolve("libonnxruntime_providers_cuda.so"))) {
            throw new IllegalArgumentException(
                "%s lacks %s or its provider for CUDA; give a wheel of onnxruntime-gpu %s"
                    .formatted(wheel, runtime.getFileName(), GpuLibrary.ONNX_CUDA.version()));
          }
          DirectoryEntries.move(
              runtime, draft.resolve("libonnxruntime.so"), StandardCopyOption.REPLACE_EXISTING);
          OnnxRuntime.copyBinding(draft);
        });
  }

  private void replace(GpuLibrary library, Filling filling)
      throws IOException, InterruptedException {
    Path target = library.in(Files.createDirectories(directory));
    Path draft = target.resolveSibling(target.getFileName() + ".part");
    FileTrees.delete(draft);
    try {
      filling.fill(draft);
      publish(draft);
      FileTrees.delete(target);
      DirectoryEntries.move(draft, target, StandardCopyOption.ATOMIC_MOVE);
      DurableFiles.forceDirectory(target);
    } finally {
      FileTrees.delete(draft);
    }
  }

  /** Only a file's name is used, so no entry can leave the directory. */
  private static void unpackLibraries(Path archive, Path target) throws IOException {
    try (ZipFile zip = new ZipFile(archive.toFile())) {
      for (ZipEntry entry : Collections.list(zip.entries())) {
        Matcher name = SHARED_LIBRARY.matcher(entry.getName());
        if (name.matches() && !UNUSED.matcher(entry.getName()).find()) {
          try (InputStream in = zip.getInputStream(entry)) {
            Files.copy(in, target.resolve(name.group(1)), StandardCopyOption.REPLACE_EXISTING);
          }
        }
      }
    }
  }

  /** Forces the files to disk. Lets all users read them, because root may install for a service. */
  private void publish(Path draft) throws IOException {
    if (HostSystem.WINDOWS) {
      return;
    }
    try (Stream<Path> files = Files.walk(draft)) {
      for (Path file : Stream.concat(Stream.of(directory), files).toList()) {
        if (!Files.isSymbolicLink(file)) {
          Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
        }
        if (Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
          try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
            channel.force(true);
          }
        }
      }
    }
  }

  /** Deletes the downloads, and the libraries of other releases. */
  void tidy() throws IOException {
    if (!Files.isDirectory(directory)) {
      return;
    }
    FileTrees.delete(downloads());
    List<Path> current = Stream.of(GpuLibrary.values()).map(each -> each.in(directory)).toList();
    try (Stream<Path> entries = Files.list(directory)) {
      for (Path entry : entries.toList()) {
        if (OF_ANY_RELEASE.matcher(entry.getFileName().toString()).matches()
            && !current.contains(entry)) {
          FileTrees.delete(entry);
        }
      }
    }
  }
}
