// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.policy.ImageFile;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.store.state.StateFile;
import io.rhizome.store.state.StateFormat;
import java.io.IOException;
import java.util.Optional;
import java.util.function.Consumer;

/** A state file of the policy directory, whose content the policy module encodes. */
public record PolicyCopyFile(StateFile<byte[]> file) implements ImageFile {

  /** The copy of policy, which its reader verifies and the voters send again. */
  public static ImageFile copyIn(StateDirectory policy) {
    return new AppendedFile(
        policy, "copy", StateFormat.fetched(verifiedBy(content -> {})).secret());
  }

  /** The statement of the newest recovery, which every peer sends with its first call. */
  public static PolicyCopyFile epochIn(StateDirectory policy) {
    return new PolicyCopyFile(
        policy.file("epoch", StateFormat.fetched(verifiedBy(PolicyCodec::storedEpoch))));
  }

  /** The policy with which a recovery begins. */
  static PolicyCopyFile imageIn(StateDirectory policy, String name) {
    return new PolicyCopyFile(
        policy.file(
            name,
            StateFormat.reported(
                    verifiedBy(PolicyCodec::image),
                    "run `rhizome policy recover --from " + Problem.THIS_NODE + "` again")
                .secret()));
  }

  private static StateFormat.Codec<byte[]> verifiedBy(Consumer<byte[]> parser) {
    return new StateFormat.Codec<>(
        content -> content,
        content -> {
          parser.accept(content);
          return content;
        });
  }

  @Override
  public Optional<byte[]> load() {
    return file.read();
  }

  @Override
  public void save(byte[] encoded) throws IOException {
    file.write(encoded);
  }

  /** The path, for messages. */
  @Override
  public String toString() {
    return file.toString();
  }
}
