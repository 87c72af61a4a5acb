// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import io.rhizome.it.Checkout;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A benchmark whose rows run one after the other on meshes of real nodes.
 *
 * @param <M> the kind of mesh
 */
public abstract class MeshBenchmark<M extends MeshRow.Mesh> extends RowBenchmark {
  private final Map<String, MeshRow<M>> rows = new LinkedHashMap<>();

  /** Creates a benchmark that runs the rows in the given order. */
  protected MeshBenchmark(Scale scale, List<? extends MeshRow<M>> rows) {
    super(scale);
    rows.forEach(row -> this.rows.put(row.name(), row));
  }

  /** The method that all rows share, in a few lines. */
  protected abstract List<String> introduction();

  @Override
  public final List<String> method() {
    List<String> lines = new ArrayList<>(introduction());
    for (MeshRow<M> row : rows.values()) {
      List<String> method = row.method(scale);
      lines.add(row.name() + ": " + method.get(0));
      method.subList(1, method.size()).forEach(line -> lines.add("  " + line));
    }
    return lines;
  }

  @Override
  public final List<String> rows() {
    return List.copyOf(rows.keySet());
  }

  private record ActiveMesh<M>(M mesh, Object kind) {}

  @Override
  public final void run(Checkout checkout, List<String> names, Findings findings)
      throws IOException, InterruptedException {
    @Nullable ActiveMesh<M> current = null;
    try {
      for (MeshRow<M> row : rows.values()) {
        if (!names.contains(row.name())) {
          continue;
        }
        System.out.println(row.name() + ":");
        row.method(scale).forEach(line -> System.out.println("  " + line));
        Optional<String> missing = row.skipReason();
        if (missing.isPresent()) {
          System.out.println("  skipped: " + missing.get());
          findings.skip(row.name(), missing.get());
          continue;
        }
        long began = System.nanoTime();
        Object kind = row.kind();
        try {
          if (current == null || !current.kind().equals(kind)) {
            close(current);
            current = null;
            current = new ActiveMesh<>(row.createMesh(checkout), kind);
          }
          Readings readings = row.run(current.mesh(), scale);
          print(readings.values());
          findings.add(row.name(), readings.values());
        } catch (IOException | RuntimeException e) {
          System.out.println("  aborted: " + e);
          if (current != null) {
            System.out.println(current.mesh().logTails());
          }
          close(current);
          current = null;
        }
        System.out.printf("  took %.0f s%n", (System.nanoTime() - began) / 1e9);
      }
    } finally {
      close(current);
    }
  }

  private static void close(@Nullable ActiveMesh<? extends MeshRow.Mesh> active) {
    if (active != null) {
      active.mesh().close();
    }
  }
}
