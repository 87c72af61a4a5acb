// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.executor.tables.TableSchema;
import io.rhizome.store.Digest;
import io.rhizome.store.Manifest;
import io.rhizome.store.SignedManifest;
import io.rhizome.store.TensorSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OutdatedConversionsTest {
  @TempDir Path folder;

  private static SignedManifest model(long version, String... files) {
    Manifest manifest =
        new Manifest(
            "churn",
            version,
            "onnx",
            Stream.of(files)
                .map(name -> new Manifest.File(name, 0, Digest.sha256(new byte[0])))
                .toList(),
            List.of(TensorSpec.parse("X:FP32[-1,3]")),
            List.of(TensorSpec.parse("label:INT64[-1]")),
            new TreeMap<>());
    return new SignedManifest(
        manifest, new byte[] {(byte) version}, new byte[SignedManifest.SIGNER_BYTES], new byte[1]);
  }

  private List<Problem> problems(String producer, SignedManifest... stored) throws IOException {
    Files.writeString(
        folder.resolve("model.onnx"), "\010\010\022" + (char) producer.length() + producer);
    return new OutdatedConversions(model -> folder, Runnable::run)
        .problems(List.of(stored), model -> false);
  }

  @Test
  void namesAnOldConversionUntilItIsConvertedAgain() throws IOException {
    SignedManifest old = model(1, "model.onnx");

    assertThat(problems("rhizome", old))
        .map(Problem::remedy)
        .singleElement()
        .asString()
        .contains("model push FILE --name churn");
    assertThat(problems("rhizome", old, model(2, "model.onnx", TableSchema.FILE))).isEmpty();
  }

  @Test
  void ignoresAUsersOwnOnnxFile() throws IOException {
    assertThat(problems("skl2onnx", model(1, "model.onnx"))).isEmpty();
  }

  @Test
  void namesALoadedVersionBesideANewerOneOnceItsFileCanBeRead() throws IOException {
    OutdatedConversions conversions = new OutdatedConversions(model -> folder, Runnable::run);
    List<SignedManifest> stored =
        List.of(model(1, "model.onnx"), model(2, "model.onnx", TableSchema.FILE));
    assertThat(conversions.problems(stored, model -> true)).isEmpty();

    Files.writeString(folder.resolve("model.onnx"), "\010\010\022\007rhizome");

    assertThat(conversions.problems(stored, model -> true)).hasSize(1);
  }
}
