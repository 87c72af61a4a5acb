// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.storage;

import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import io.rhizome.node.keys.DiskSeal;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.store.state.StateFile;
import io.rhizome.store.state.StateFormat;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Opens the state files of a node's directory. Blocks on disk. */
public final class NodeFiles {
  private static final Logger log = LoggerFactory.getLogger(NodeFiles.class);
  private static final StateFormat<Long> STARTS = StateFormat.fetched(StateFormat.Codec.COUNTER);

  private NodeFiles() {}

  /** Opens the files for the holder of the directory's lock. The seal must open the node's key. */
  public static StateDirectory open(Path data, DiskSeal seal) {
    return StateDirectory.open(data, seal, log::warn);
  }

  /** The count of the node's starts, which every release keeps in the same file. */
  public static StateFile<Long> starts(StateDirectory state) {
    return state.in("identity").file("epoch", STARTS);
  }

  /** Returns the codec of a file that holds one message. */
  public static <M extends Message> StateFormat.Codec<M> codecOf(Parser<M> parser) {
    return new StateFormat.Codec<>(Message::toByteArray, parser::parseFrom);
  }
}
