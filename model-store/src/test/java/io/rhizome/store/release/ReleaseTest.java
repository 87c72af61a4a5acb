// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store.release;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.store.Digest;
import io.rhizome.store.Manifest;
import io.rhizome.store.SignedManifest;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

final class ReleaseTest {
  private static Release.Entry entry(String content, boolean executable) {
    byte[] bytes = content.getBytes(StandardCharsets.UTF_8);
    return new Release.Entry(bytes.length, Digest.sha256(bytes), executable);
  }

  private static Release release(String version, String downgradeFrom, String... paths) {
    SortedMap<String, Release.Entry> files = new TreeMap<>();
    files.put(Release.LAUNCHER, entry("#!/bin/sh", true));
    files.put("lib/empty", entry("", false));
    for (String path : paths) {
      files.put(path, entry("same", false));
    }
    return new Release(version, "linux-x86_64", downgradeFrom, "0.5.0", files);
  }

  @Test
  void aManifestKeepsEveryPathAndListsEachContentOnce() {
    Release release = release("0.6.0", "0.7.0", "lib/a.jar", "runtime/legal/java.base/LICENSE");

    Manifest manifest = release.toManifest();

    assertThat(manifest.files()).hasSize(2);
    assertThat(Release.of(manifest)).isEqualTo(release);
  }

  @Test
  void refusesPathsOutsideOfTheProgram() {
    for (String path :
        List.of(
            "../x", "lib/../../x", "/etc/x", "lib//x", "lib/a b", "lib/x\n", "SHA256SUMS", "lib")) {
      assertThatThrownBy(() -> release("0.6.0", "", path))
          .hasMessageContaining("cannot have the file");
    }
  }

  @Test
  void replacesNoReleaseThatCouldNotReadItsData() {
    assertThat(release("0.7.0", "").mayReplace("0.4.9")).isFalse();
    assertThat(release("0.7.0", "").mayReplace("0.5.0-rc1")).isTrue();
    assertThat(release("0.7.0", "").mayReplace("0.5.0")).isTrue();
  }

  @Test
  void onlyASignatureThatWasMadeForAReleaseIsValidForOne() {
    Digest id = Digest.sha256(new byte[] {1});
    SignedManifest signed =
        new SignedManifest(
            release("0.6.0", "").toManifest(),
            new byte[] {1},
            new byte[SignedManifest.SIGNER_BYTES],
            new byte[1]);
    byte[] asModel = SignedManifest.signedBytes(id);
    byte[] asRelease = SignedManifest.signedBytes(signed.manifest(), id);

    assertThat(signed.trustedBy((signer, message, signature) -> Arrays.equals(message, asModel)))
        .isFalse();
    assertThat(signed.trustedBy((signer, message, signature) -> Arrays.equals(message, asRelease)))
        .isTrue();
  }

  @Test
  void replacesANewerReleaseOnlyIfItsSignerSaidSo() {
    assertThat(release("0.6.0", "").mayReplace("0.6.0-rc1")).isTrue();
    assertThat(release("0.10.0", "").mayReplace("0.9.0")).isTrue();
    assertThat(release("0.6.0", "").mayReplace("0.6.1")).isFalse();
    assertThat(release("0.6.0", "0.6.1").mayReplace("0.6.1")).isTrue();
    assertThat(release("0.6.0", "0.6.1").mayReplace("0.6.2")).isFalse();
  }
}
