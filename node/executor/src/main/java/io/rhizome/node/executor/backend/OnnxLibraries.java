// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.backend;

import ai.djl.util.Utils;
import ai.onnxruntime.OrtEnvironment;
import com.sun.jna.NativeLibrary;
import io.rhizome.node.executor.devices.HostSystem;
import io.rhizome.store.platform.DirectoryEntries;
import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Unpacks ONNX Runtime's native libraries once per machine. By default the runtime unpacks them at
 * every start into a temporary directory, which some hosts mount {@code noexec}.
 */
final class OnnxLibraries {
  private static final Logger log = LoggerFactory.getLogger(OnnxLibraries.class);

  /** The system property for the runtime's library directory. */
  private static final String PATH_PROPERTY = "onnxruntime.native.path";

  private static final String BINDING = "onnxruntime4j_jni";
  private static final String[] NAMES = {"onnxruntime", BINDING};
  private static final String CUDA = "onnxruntime_providers_cuda";
  private static final String NO_TELEMETRY = "ORT_DISABLE_TELEMETRY";

  private OnnxLibraries() {}

  /**
   * Keeps the runtime from sending usage data to its vendor. It reads this variable when it starts,
   * before any call of its API could say so.
   */
  static void disableTelemetry() {
    setVariable(NO_TELEMETRY, "1");
  }

  /** Sets a variable for the native code of this process, unless the user has set it. */
  static void setVariable(String name, String value) {
    try {
      NativeLibrary.getInstance("c").getFunction("setenv").invokeInt(new Object[] {name, value, 0});
    } catch (LinkageError e) {
      if (System.getenv(name) == null) {
        log.warn("cannot configure ONNX Runtime; set {}={}: {}", name, value, e.toString());
      }
    }
  }

  /** True if a directory has the libraries for CUDA. */
  static boolean hasCuda(Path directory) {
    return Files.exists(directory.resolve(System.mapLibraryName(CUDA)));
  }

  /** Lets the runtime use the libraries of a directory. */
  static void use(Path directory) throws IOException {
    for (String name : NAMES) {
      Path file = directory.resolve(System.mapLibraryName(name));
      if (!Files.exists(file)) {
        // The runtime would silently fall back to its bundled library.
        throw new NoSuchFileException(file.toString());
      }
    }
    System.setProperty(PATH_PROPERTY, directory.toString());
  }

  /** Unpacks missing libraries and points the runtime at them. Blocks on disk IO. */
  static void unpack() throws IOException {
    if (System.getProperty(PATH_PROPERTY) != null) {
      return;
    }
    Path directory = cache();
    for (String name : NAMES) {
      String file = System.mapLibraryName(name);
      URL resource = bundled(file);
      if (resource == null) {
        return; // The runtime reports the unsupported platform.
      }
      copyOnce(resource, directory.resolve(file));
    }
    use(directory);
  }

  private static Path cache() {
    return Utils.getEngineCacheDir("onnxruntime").resolve(version());
  }

  static Optional<String> findFault(@Nullable Path libraries) {
    return NativeDirectory.findFault(
        (libraries == null ? cache() : libraries).resolve(System.mapLibraryName(BINDING)));
  }

  static void copyBinding(Path directory) throws IOException {
    String file = System.mapLibraryName(BINDING);
    URL resource = bundled(file);
    if (resource == null) {
      throw new NoSuchFileException(file + " for " + platform());
    }
    copyOnce(resource, directory.resolve(file));
  }

  private static @Nullable URL bundled(String file) {
    return OrtEnvironment.class.getResource("native/" + platform() + "/" + file);
  }

  private static String platform() {
    String system = HostSystem.WINDOWS ? "win" : HostSystem.MAC ? "osx" : "linux";
    return system + (HostSystem.ARM ? "-aarch64" : "-x64");
  }

  /** Returns the runtime's version, which names its cache directory. */
  private static String version() {
    String version = OrtEnvironment.class.getPackage().getImplementationVersion();
    return version == null ? "unknown" : version;
  }

  /** Copies a file atomically. Safe for concurrent processes. */
  private static void copyOnce(URL resource, Path target) throws IOException {
    if (Files.exists(target)) {
      return;
    }
    Files.createDirectories(target.getParent());
    Path part = Files.createTempFile(target.getParent(), "unpacking", ".part");
    try (InputStream in = resource.openStream()) {
      Files.copy(in, part, StandardCopyOption.REPLACE_EXISTING);
      DirectoryEntries.move(part, target, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(part);
    }
  }
}
