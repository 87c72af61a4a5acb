// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.gpu;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.executor.devices.CudaSupport;
import io.rhizome.node.executor.devices.GpuLibrary;
import io.rhizome.node.executor.trial.GpuTrial;
import io.rhizome.node.models.hub.Checksum;
import io.rhizome.store.Digest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What {@code gpu setup} plans, accepts and installs. */
class GpuSetupTest {
  @TempDir Path directory;

  private Path wheel(String... entries) throws IOException {
    Path file = directory.resolve("a.whl");
    try (ZipOutputStream zip = new ZipOutputStream(Files.newOutputStream(file))) {
      for (String entry : entries) {
        zip.putNextEntry(new ZipEntry(entry));
        zip.write(1);
      }
    }
    return file;
  }

  private static Download download(byte[] content) {
    return new Download(
        GpuLibrary.CUDA,
        "linux-x86_64",
        content.length,
        Checksum.sha256(HexFormat.of().formatHex(Digest.newSha256().digest(content))),
        Download.Registry.PYPI,
        "a==1",
        "a-1-py3-none-any.whl");
  }

  private static List<String> names(Path folder) throws IOException {
    try (Stream<Path> files = Files.list(folder)) {
      return files.map(file -> file.getFileName().toString()).sorted().toList();
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          linux-x86_64   | true  | [CUDA, ONNX_CUDA, PYTORCH_CUDA, LLAMA] | 0
          linux-x86_64   | false | [ONNX_WEBGPU, LLAMA]                   | 1
          linux-aarch64  | true  | [ONNX_WEBGPU]                          | 2
          macos-aarch64  | false | [ONNX_WEBGPU]                          | 2
          windows-x86_64 | true  | [ONNX_WEBGPU]                          | 2
          """)
  void plansLibrariesOrANoteForEachFormat(
      String platform, boolean cuda, String libraries, int notes) throws IOException {
    SetupPlan plan =
        SetupPlan.of(Download.pinned(), platform, cuda, CudaSupport.UNKNOWN, GpuTrial.FORMATS);

    assertThat(plan.libraries()).hasToString(libraries);
    assertThat(plan.notes()).hasSize(notes);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          570 | 12 | [CUDA, ONNX_CUDA]                 | the card has 12
          525 | 9  | [CUDA, ONNX_CUDA, PYTORCH_CUDA]   | []
          550 | 5  | [CUDA, ONNX_WEBGPU, PYTORCH_CUDA] | ONNX uses WebGPU
          470 | 8  | [ONNX_WEBGPU]                     | install 525 or newer
          """)
  void leavesOutWhatTheDriverOrTheCardCannotRun(
      int driver, int capability, String libraries, String note) throws IOException {
    CudaSupport support = new CudaSupport(driver, List.of(capability));
    SetupPlan plan =
        SetupPlan.of(Download.pinned(), "linux-x86_64", true, support, List.of("onnx", "pytorch"));

    assertThat(plan.libraries().stream().map(GpuLibrary::name).sorted().toList())
        .hasToString(libraries);
    assertThat(plan.notes().toString()).contains(note);
  }

  @Test
  void plansOpenVinoInPlaceOfWebGpuForIntel() throws IOException {
    SetupPlan any =
        SetupPlan.of(
            Download.pinned(), "linux-x86_64", false, CudaSupport.UNKNOWN, GpuTrial.FORMATS);

    assertThat(any.withOpenVino(Download.pinned(), "linux-x86_64").libraries())
        .containsExactly(GpuLibrary.OPENVINO, GpuLibrary.LLAMA);
    assertThatThrownBy(() -> any.withOpenVino(Download.pinned(), "macos-aarch64"))
        .hasMessageContaining("needs the platform linux-x86_64");
  }

  /** A provider or a binding of another version would crash the node. */
  @Test
  void pinsTheVersionsOfTheBundledRuntimes() throws IOException {
    assertThat(System.getProperty("java.class.path"))
        .contains("onnxruntime-" + GpuLibrary.ONNX_CUDA.version() + ".jar")
        .contains("pytorch-jni-" + GpuLibrary.PYTORCH_CUDA.version() + "-");
    for (GpuLibrary library : GpuLibrary.values()) {
      assertThat(Download.pinned())
          .anyMatch(
              each -> each.library() == library && each.fileName().contains(library.version()));
    }
  }

  @Test
  void installsOnlyTheLibrariesOfAnArchiveAndDeletesThoseOfOtherReleases() throws Exception {
    LibraryStore store = new LibraryStore(directory.resolve("gpu"));
    Files.createDirectories(store.directory().resolve("cuda-12.4"));
    Files.createDirectories(store.directory().resolve("mine"));
    Path wheel = wheel("nvidia/lib/libcublas.so.12", "nvidia/lib/libnvblas.so.12", "nvidia/a.h");

    store.install(GpuLibrary.CUDA, List.of(wheel));
    store.tidy();

    assertThat(names(store.directory())).containsExactly("cuda-12.8", "mine");
    assertThat(names(GpuLibrary.CUDA.in(store.directory()))).containsExactly("libcublas.so.12");
  }

  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "expects Linux's libraries and package managers")
  void takesAVendorsWheelOnlyOfTheBundledVersion() throws Exception {
    LibraryStore store = new LibraryStore(directory.resolve("gpu"));
    String provider = "capi/libonnxruntime_providers_cuda.so";

    assertThatThrownBy(
            () -> store.installVendorWheel(wheel("capi/libonnxruntime.so.1.20.0", provider)))
        .hasMessageContaining("give a wheel of onnxruntime-gpu 1.29.0");
    assertThat(store.directory()).isEmptyDirectory();

    store.installVendorWheel(wheel("capi/libonnxruntime.so.1.29.0", provider));
    assertThat(names(GpuLibrary.ONNX_CUDA.in(store.directory())))
        .containsExactly(
            "libonnxruntime.so", "libonnxruntime4j_jni.so", "libonnxruntime_providers_cuda.so");
  }

  @Test
  void savesAFolderThatAnotherMachineAcceptsUnlessItIsChanged() throws Exception {
    byte[] content = {1, 2, 3};
    List<Download> fetched = new ArrayList<>();
    ArchiveSource web =
        ArchiveSource.ofRegistries(
            directory,
            (download, scratch) -> {
              fetched.add(download);
              Files.write(scratch.resolve(download.fileName()), content);
            });
    List<Download> wanted = List.of(download(content));
    ArchiveSource folder = ArchiveSource.ofFolder(directory);

    assertThatThrownBy(() -> folder.get(wanted)).hasMessageContaining("any.whl is missing");
    assertThatThrownBy(() -> web.get(List.of(download(new byte[] {4}))))
        .hasMessageContaining("not the expected file");
    assertThat(directory).isEmptyDirectory();
    fetched.clear();
    assertThat(web.get(wanted)).isEqualTo(folder.get(wanted)).isEqualTo(web.get(wanted));
    assertThat(fetched).isEqualTo(wanted);
    assertThat(names(directory)).containsExactly("a-1-py3-none-any.whl");

    Files.write(directory.resolve("a-1-py3-none-any.whl"), new byte[] {1, 2, 4});
    assertThatThrownBy(() -> folder.get(wanted)).hasMessageContaining("not the expected file");
  }

  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "expects Linux's libraries and package managers")
  void givesTheCommandThatInstallsAMissingPython() {
    PythonFetcher fetcher = new PythonFetcher(List.of(directory.resolve("python3").toString()));

    assertThatThrownBy(() -> fetcher.fetch(download(new byte[0]), directory))
        .hasMessageMatching(".*install it with `sudo .* python[.0-9]*-pip`.*--from FOLDER.*");
  }

  @Test
  void opensTheSandboxOnlyOfANodeThatTheSystemsServiceRuns() throws IOException {
    Path units = Files.createDirectory(directory.resolve("units"));
    Path conf = Files.writeString(directory.resolve("gpu.conf"), "[Service]");
    ServiceDropIn dropIn = new ServiceDropIn(directory.resolve("nodes"), units, conf);

    assertThat(dropIn.install(directory.resolve("home/node-1/gpu"))).isEmpty();
    assertThat(dropIn.install(directory.resolve("nodes/edge/gpu"))).contains("rhizome@edge");
    assertThat(units.resolve("rhizome@edge.service.d/gpu.conf")).hasContent("[Service]");
  }
}
