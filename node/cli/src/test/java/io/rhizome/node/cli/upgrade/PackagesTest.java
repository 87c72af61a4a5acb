// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.cli.CliRun;
import io.rhizome.node.cli.FakeNode;
import io.rhizome.node.daemon.upgrade.DataStamp;
import io.rhizome.store.release.Release;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.zip.GZIPOutputStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.apache.commons.compress.archivers.ar.ArArchiveEntry;
import org.apache.commons.compress.archivers.ar.ArArchiveOutputStream;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;
import org.apache.commons.compress.archivers.tar.TarConstants;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class PackagesTest {
  private static final String X86 = "lib/netty-linux-x86_64.jar";

  @TempDir private Path directory;

  /** A file has its path as its content. A path with " -> " is a link. */
  private static byte[] tar(String home, String... further) throws IOException {
    List<String> paths =
        new ArrayList<>(List.of("bin/rhizome", "bin/loader.sh", "lib/rhizome-node-cli-0.6.0.jar"));
    paths.addAll(List.of(further));
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (TarArchiveOutputStream tar = new TarArchiveOutputStream(new GZIPOutputStream(bytes))) {
      for (String path : paths) {
        String[] link = path.split(" -> ", 2);
        byte[] content = link.length == 2 ? new byte[0] : path.getBytes(StandardCharsets.UTF_8);
        if (path.contains("rhizome-node-cli")) {
          content = mainJar();
        }
        TarArchiveEntry entry =
            new TarArchiveEntry(
                home + link[0],
                link.length == 2 ? TarConstants.LF_SYMLINK : TarConstants.LF_NORMAL);
        entry.setLinkName(link.length == 2 ? link[1] : "");
        entry.setMode(path.startsWith("bin/") ? 0755 : 0644);
        entry.setSize(content.length);
        tar.putArchiveEntry(entry);
        tar.write(content);
        tar.closeArchiveEntry();
      }
    }
    return bytes.toByteArray();
  }

  private static byte[] mainJar() throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (ZipOutputStream jar = new ZipOutputStream(bytes);
        InputStream own = Packages.class.getResourceAsStream("/" + Packages.OLDEST_REPLACEABLE)) {
      ZipEntry entry = new ZipEntry(Packages.OLDEST_REPLACEABLE);
      entry.setTime(0);
      jar.putNextEntry(entry);
      own.transferTo(jar);
    }
    return bytes.toByteArray();
  }

  private static byte[] archive(String... further) throws IOException {
    return tar("rhizome-0.6.0/", further);
  }

  private static byte[] debian(String... further) throws IOException {
    byte[] data = tar("./usr/lib/rhizome/", further);
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (ArArchiveOutputStream parts = new ArArchiveOutputStream(bytes)) {
      parts.putArchiveEntry(new ArArchiveEntry("data.tar.gz", data.length));
      parts.write(data);
      parts.closeArchiveEntry();
    }
    return bytes.toByteArray();
  }

  private List<Release> read(byte[]... contents) throws IOException {
    try (Packages packages = new Packages()) {
      for (byte[] content : contents) {
        packages.add(Files.write(directory.resolve("package"), content));
      }
      return packages.releases("");
    }
  }

  @Test
  void anArchiveAndADebianPackageGiveTheSameRelease() throws IOException {
    String link = "runtime/legal/a/LICENSE -> ../LICENSE";
    Release release =
        read(archive(X86, link, "runtime/legal/LICENSE", "share/man/rhizome.1")).get(0);

    assertThat(read(debian(X86, link, "runtime/legal/LICENSE"))).containsExactly(release);
    assertThat(release).hasToString("release 0.6.0 for linux-x86_64");
    assertThat(release.files().get("runtime/legal/a/LICENSE"))
        .isEqualTo(release.files().get("runtime/legal/LICENSE"));
  }

  @Test
  void thePackageNamesTheOldestReleaseThatItReplaces() throws IOException {
    Release release = read(archive(X86)).get(0);

    assertThat(release.isTooNewFor("0.5.9")).isTrue();
    assertThat(release.isTooNewFor(DataStamp.LAST_RELEASE)).isFalse();
  }

  @Test
  void eachPlatformGetsARelease() throws IOException {
    assertThat(
            read(
                archive(X86),
                debian("lib/netty-linux-aarch_64.jar"),
                archive("lib/netty-osx-aarch_64.jar")))
        .extracting(Release::platform)
        .containsExactly("linux-aarch64", "linux-x86_64", "macos-aarch64");
    assertThatThrownBy(() -> read(archive(X86), debian(X86)))
        .hasMessageContaining("second package");
  }

  @Test
  void refusesWhatIsCutOrLeadsOutOfTheProgram() throws IOException {
    byte[] whole = archive(X86);

    assertThatThrownBy(() -> read(Arrays.copyOf(whole, whole.length - 4)))
        .hasMessageContaining("cannot read");
    assertThatThrownBy(() -> read("PK..".getBytes(StandardCharsets.UTF_8)))
        .hasMessageContaining("by hand");
    assertThatThrownBy(() -> read(new byte[0])).hasMessageContaining("0 platforms");
    assertThatThrownBy(() -> read(archive(X86, "lib/key -> ../../secret")))
        .hasMessageContaining("leads to no file");
    assertThatThrownBy(() -> read(archive(X86, "lib/../../x")))
        .hasMessageContaining("cannot have the file");
  }

  @Test
  void anUpgradeDoesNotBeginUntilTheOperatorHasProtectedTheMesh() throws Exception {
    Path file = Files.write(directory.resolve("rhizome.tar.gz"), tar("rhizome/", X86));
    FakeNode node = new FakeNode(directory);
    try {
      String key = "--operator-key=" + directory.resolve("operator.key");
      Path tenant =
          Files.writeString(
              directory.resolve("t.yaml"), "kind: Tenant\nname: acme\nspec: {rate: 5}\n");
      assertThat(CliRun.of("apply", "-f", tenant.toString(), "--node", node.address, key).status())
          .isZero();

      CliRun upgrade = CliRun.of("upgrade", file.toString(), "--node", node.address, key);

      assertThat(upgrade.status()).isNotZero();
      assertThat(upgrade.err())
          .contains("Tenant/acme", "nothing is protected yet", "pass --yes")
          .doesNotContain("sent the");
    } finally {
      node.stop();
    }
  }
}
