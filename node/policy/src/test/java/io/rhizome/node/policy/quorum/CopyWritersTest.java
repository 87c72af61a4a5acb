// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.policy.ImageFile;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.store.state.StateDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class CopyWritersTest {
  @Test
  void aReplacedStoreDoesNotOverwriteTheCopyOfItsSuccessor(@TempDir Path directory)
      throws IOException {
    Path file = directory.resolve("copy");
    CopyWriters writers = new CopyWriters(PolicyCopyFile.copyIn(StateDirectory.open(directory)));
    ImageFile follower = writers.next();
    follower.save(new byte[] {1});
    assertThat(file).hasBinaryContent(new byte[] {1});

    writers.next().save(new byte[] {3});
    follower.save(new byte[] {2});

    assertThat(file).hasBinaryContent(new byte[] {3});
  }

  @Test
  void aFollowerDoesNotAppendToWhatAVoterSaved(@TempDir Path directory) throws IOException {
    CopyWriters writers = new CopyWriters(PolicyCopyFile.copyIn(StateDirectory.open(directory)));
    ImageFile follower = writers.next();
    follower.save(new byte[] {1, 2, 3});
    assertThat(follower.append(new byte[] {4})).isTrue();

    writers.allowVoter();
    writers.saveOfVoter(List.of(), PolicyImage.EMPTY, false);
    assertThat(follower.append(new byte[] {5})).isFalse();
  }
}
