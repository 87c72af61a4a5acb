// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import io.rhizome.it.Checkout;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * A benchmark whose rows run on meshes of real nodes: one after the other, and then all together
 * that {@linkplain MeshRow#mostlyWaits mostly wait}.
 *
 * @param <M> the kind of mesh
 */
public abstract class MeshBenchmark<M extends MeshRow.Mesh> extends RowBenchmark {
  private final Map<String, MeshRow<M>> rows = new LinkedHashMap<>();

  /** Creates a benchmark that runs the rows in the given order. */
  @SuppressWarnings("unchecked") // A row gets only the mesh of a row of its own kind.
  protected MeshBenchmark(Scale scale, List<? extends MeshRow<? extends M>> rows) {
    super(scale);
    rows.forEach(row -> this.rows.put(row.name(), (MeshRow<M>) row));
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
    List<MeshRow<M>> chosen =
        rows.values().stream().filter(row -> names.contains(row.name())).toList();
    runInTurn(checkout, chosen.stream().filter(row -> !row.mostlyWaits()).toList(), findings);
    runTogether(checkout, chosen.stream().filter(MeshRow::mostlyWaits).toList(), findings);
  }

  private void runInTurn(Checkout checkout, List<MeshRow<M>> chosen, Findings findings)
      throws IOException, InterruptedException {
    @Nullable ActiveMesh<M> current = null;
    try {
      for (MeshRow<M> row : chosen) {
        if (!announce(row, findings)) {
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
          report(row, row.run(current.mesh(), scale), findings);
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

  /** Starts all meshes before the first row, because starting nodes takes all the CPU. */
  private void runTogether(Checkout checkout, List<MeshRow<M>> chosen, Findings findings)
      throws IOException, InterruptedException {
    Map<MeshRow<M>, M> meshes = new LinkedHashMap<>();
    ExecutorService threads = Executors.newCachedThreadPool();
    try {
      for (MeshRow<M> row : chosen) {
        if (announce(row, findings)) {
          try {
            meshes.put(row, row.createMesh(checkout));
          } catch (IOException | RuntimeException e) {
            System.out.println("  aborted: " + e);
          }
        }
      }
      Map<MeshRow<M>, Future<Readings>> running = new LinkedHashMap<>();
      for (MeshRow<M> row : List.copyOf(meshes.keySet())) {
        M mesh = Objects.requireNonNull(meshes.remove(row));
        running.put(row, threads.submit(() -> runAndClose(row, mesh)));
      }
      for (Map.Entry<MeshRow<M>, Future<Readings>> entry : running.entrySet()) {
        try {
          Readings readings = entry.getValue().get();
          System.out.println("readings of " + entry.getKey().name() + ":");
          report(entry.getKey(), readings, findings);
        } catch (ExecutionException e) {
          System.out.println(entry.getKey().name() + " aborted: " + e.getCause());
        }
      }
    } finally {
      threads.shutdownNow();
      meshes.values().forEach(MeshRow.Mesh::close);
    }
  }

  private Readings runAndClose(MeshRow<M> row, M mesh) throws IOException, InterruptedException {
    try {
      return row.run(mesh, scale);
    } catch (IOException | RuntimeException e) {
      System.out.println(mesh.logTails());
      throw e;
    } finally {
      mesh.close();
    }
  }

  /** Prints the row's method. Returns false if the row is skipped. */
  private boolean announce(MeshRow<M> row, Findings findings)
      throws IOException, InterruptedException {
    System.out.println(row.name() + ":");
    row.method(scale).forEach(line -> System.out.println("  " + line));
    Optional<String> missing = row.skipReason();
    if (missing.isPresent()) {
      System.out.println("  skipped: " + missing.get());
      findings.skip(row.name(), missing.get());
    }
    return missing.isEmpty();
  }

  private void report(MeshRow<M> row, Readings readings, Findings findings) {
    print(readings.values());
    findings.add(row.name(), readings.values());
  }

  private static void close(@Nullable ActiveMesh<? extends MeshRow.Mesh> active) {
    if (active != null) {
      active.mesh().close();
    }
  }
}
