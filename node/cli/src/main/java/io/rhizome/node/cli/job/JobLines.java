// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.job;

import io.rhizome.client.calls.JobInput;
import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.serving.api.json.BatchLine;
import io.rhizome.node.serving.api.json.InferRequestReader;
import io.rhizome.node.serving.api.json.JsonLines;
import io.rhizome.node.serving.api.json.SizeLimit;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * Job input with one Open Inference Protocol v2 JSON request per line. Blank lines are skipped.
 *
 * @param name the name used in messages
 * @param temporary true to delete the file on close
 */
record JobLines(String name, Path path, boolean temporary) implements JobInput {
  private static final int BLOCK_BYTES = 64 << 10;
  private static final SizeLimit LIMIT =
      new SizeLimit(Integer.MAX_VALUE - Long.BYTES, "the maximum line length");

  @Override
  public long bytes() throws IOException {
    return Files.size(path);
  }

  @Override
  public Items from(int first) throws IOException {
    return new Lines(Files.newInputStream(path), first);
  }

  @Override
  public void close() throws IOException {
    if (temporary) {
      Files.deleteIfExists(path);
    }
  }

  private final class Lines implements Items {
    private final InputStream in;
    private final int first;
    private final JsonLines<ConfigException> lines = new JsonLines<>(this::add, LIMIT);

    /** The requests of the last block that was read. */
    private final Queue<ModelInferRequest> requests = new ArrayDeque<>();

    private int items;
    private long blockStart;
    private long blockEnd;
    private boolean ended;

    Lines(InputStream in, int first) {
      this.in = in;
      this.first = first;
    }

    private void add(int number, byte[] line) {
      items++;
      if (items <= first) {
        return;
      }
      try {
        requests.add(
            BatchLine.is(line)
                ? BatchLine.read(line).request()
                : InferRequestReader.read(line).request().build());
      } catch (MalformedException | RefusedException e) {
        throw new ConfigException(name + ":" + number + ": " + e.getMessage(), e);
      }
    }

    @Override
    public @Nullable ModelInferRequest next() throws IOException {
      while (requests.isEmpty() && !ended) {
        readBlock();
      }
      return requests.poll();
    }

    private void readBlock() throws IOException {
      byte[] block = in.readNBytes(BLOCK_BYTES);
      blockStart = blockEnd;
      blockEnd += block.length;
      try {
        lines.feed(block);
        if (block.length < BLOCK_BYTES) {
          ended = true;
          lines.end();
        }
      } catch (MalformedException | RefusedException e) {
        throw new ConfigException(name + ": " + e.getMessage(), e);
      }
      if (ended && items < first) {
        throw new ConfigException(
            "%s: has %d items, but %d are already uploaded: pass the original input or another --id"
                .formatted(name, items, first));
      }
    }

    @Override
    public long bytesRead() {
      return requests.isEmpty() ? blockEnd : blockStart;
    }

    @Override
    public void close() throws IOException {
      lines.close();
      in.close();
    }
  }
}
