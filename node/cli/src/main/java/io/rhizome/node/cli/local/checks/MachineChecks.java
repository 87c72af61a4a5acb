// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.checks;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Checks the clock, the libraries, the memory and the programs of a machine.
 *
 * @param programs runs a command; returns empty if its program is not installed
 */
record MachineChecks(Function<List<String>, Optional<ProgramAnswer>> programs) {
  private static final String NOT_FOUND = "not found";

  /** A clock that shows an earlier time was never set. */
  private static final Instant EARLIEST = Instant.parse("2026-01-01T00:00:00Z");

  private static final Pattern GLIBC = Pattern.compile("glibc (\\d{1,3})\\.(\\d{1,3})");
  private static final int LEAST_GLIBC_MINOR = 34;

  /** The start of a {@code VS_FIXEDFILEINFO} with the major version 14. The group is the minor. */
  private static final Pattern DLL_VERSION =
      Pattern.compile("(?s)\\xBD\\x04\\xEF\\xFE.{4}(.)\\x00\\x0E\\x00");

  private static final int LEAST_VISUAL_CPP_MINOR = 40;

  /** The releases that lack the option {@code -fps_mode}. A build from Git names no release. */
  private static final Pattern OLD_FFMPEG =
      Pattern.compile("ffmpeg version n?([0-4]\\.\\d+|5\\.0)\\b");

  /** A node's heap may grow to 256 MiB, and its code, its buffers and its models need room too. */
  private static final long LEAST_MEMORY_MIB = 512;

  private Optional<ProgramAnswer> run(String... command) {
    return programs.apply(List.of(command));
  }

  CheckResult clock(Instant now) {
    String remedy =
        "set the time and turn on NTP, as with `timedatectl set-ntp true`; tokens, API keys and jobs expire by this clock";
    if (now.isBefore(EARLIEST)) {
      return CheckResult.failed("clock", "it shows " + now + ", so it was never set", remedy);
    }
    Optional<String> synced =
        run("timedatectl", "show", "--property=NTPSynchronized", "--value")
            .filter(ProgramAnswer::succeeded)
            .map(ProgramAnswer::output);
    if (synced.equals(Optional.of("no"))) {
      return CheckResult.warning("clock", now + ", not synchronized", remedy);
    }
    return CheckResult.ok(
        "clock",
        now + (synced.isPresent() ? ", synchronized" : "; whether NTP sets it is unknown"));
  }

  CheckResult glibc(String system) {
    if (!system.equals("Linux")) {
      return CheckResult.ok("glibc", "not needed on " + system);
    }
    String remedy =
        "ONNX and PyTorch models need glibc 2.34: use Debian 12, Ubuntu 22.04, RHEL 9 or newer, or the container image";
    Matcher version =
        GLIBC.matcher(run("getconf", "GNU_LIBC_VERSION").map(ProgramAnswer::output).orElse(""));
    if (!version.find()) {
      return CheckResult.warning(
          "glibc", "not found; the system may use musl, as Alpine does", remedy);
    }
    return Integer.parseInt(version.group(1)) > 2
            || Integer.parseInt(version.group(2)) >= LEAST_GLIBC_MINOR
        ? CheckResult.ok("glibc", version.group())
        : CheckResult.failed("glibc", version.group() + " is too old", remedy);
  }

  /**
   * Checks the C++ library that some JDKs for Windows bring. Windows prefers it to the system's,
   * and ONNX Runtime crashes the process with an old one. Returns empty if the JDK has no old one.
   */
  static Optional<CheckResult> visualCpp(Path javaHome) {
    Path library = javaHome.resolve("bin/msvcp140.dll");
    Matcher version;
    try {
      version = DLL_VERSION.matcher(Files.readString(library, StandardCharsets.ISO_8859_1));
    } catch (IOException absent) {
      return Optional.empty();
    }
    return version
        .results()
        .findFirst()
        .map(found -> (int) found.group(1).charAt(0))
        .filter(minor -> minor < LEAST_VISUAL_CPP_MINOR)
        .map(minor ->
            CheckResult.warning(
                "libraries",
                "%s has version 14.%d, with which an ONNX model crashes the node"
                    .formatted(library, minor),
                "install Rhizome again with a newer JDK, or delete that file and install the current Visual C++ Redistributable"));
  }

  static CheckResult memory(long totalBytes) {
    String summary = (totalBytes >> 20) + " MiB";
    return totalBytes >> 20 >= LEAST_MEMORY_MIB
        ? CheckResult.ok("memory", summary)
        : CheckResult.warning(
            "memory",
            summary + " leave little room for models",
            "add memory, raise the container's limit, or lower RHIZOME_HEAP");
  }

  /** Checks the driver. {@code cardPresent} tells whether an NVIDIA card is on the PCI bus. */
  CheckResult gpu(boolean cardPresent) {
    String remedy = "install NVIDIA's driver and reboot; in a container, pass --gpus all";
    ProgramAnswer answer =
        run("nvidia-smi", "--query-gpu=name,memory.total,driver_version", "--format=csv,noheader")
            .orElse(null);
    if (answer == null) {
      return cardPresent
          ? CheckResult.warning(
              "gpu", "an NVIDIA card is present, but nvidia-smi is not on the PATH", remedy)
          : CheckResult.ok("gpu", "no GPU is set up; the node's own models run on the CPU");
    }
    return answer.succeeded()
        ? CheckResult.ok("gpu", answer.output().lines().collect(Collectors.joining("; ")))
        : CheckResult.warning("gpu", "nvidia-smi fails: " + answer.headline(), remedy);
  }

  CheckResult llamaServer(@Nullable Path configured) {
    return program(
        "llama-server",
        run(configured == null ? "llama-server" : configured.toString(), "--version"),
        "for GGUF models, install llama.cpp, or set 'executor.llamaServer' to the program's path");
  }

  CheckResult ffmpeg() {
    CheckResult found =
        program(
            "ffmpeg",
            run("ffmpeg", "-version"),
            "for cameras, video and compressed sound, install ffmpeg on the PATH");
    Matcher version = OLD_FFMPEG.matcher(found.summary());
    return found.level() == CheckResult.Level.OK && version.find()
        ? CheckResult.warning(
            "ffmpeg",
            "version " + version.group(1) + " is too old for cameras and video",
            "install ffmpeg 5.1 or newer, such as that of Debian 12 or Ubuntu 24.04")
        : found;
  }

  private static CheckResult program(String name, Optional<ProgramAnswer> answer, String remedy) {
    return answer
        .map(ran ->
            ran.succeeded()
                ? CheckResult.ok(name, ran.headline())
                : CheckResult.warning(name, "it does not run: " + ran.headline(), remedy))
        .orElse(CheckResult.warning(name, NOT_FOUND, remedy));
  }

  /** Passes the check of a missing program, for a node that serves through attached engines. */
  static CheckResult asOptional(CheckResult program) {
    return program.summary().equals(NOT_FOUND)
        ? CheckResult.ok(program.check(), "not installed; the node's engines do not need it")
        : program;
  }
}
