// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.compare;

import io.rhizome.simulator.mesh.LinkTotal;
import io.rhizome.simulator.mesh.MeshHistory;
import io.rhizome.simulator.mesh.MeshResult;
import io.rhizome.simulator.mesh.RequestResult;
import io.rhizome.simulator.routing.Interval;
import io.rhizome.simulator.routing.PolicyRun;
import io.rhizome.text.table.CsvWriter;
import java.io.Closeable;
import java.io.IOException;
import java.io.PrintWriter;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Writes the CSV files of a comparison. Each row begins with the columns that name its variant. */
public final class RunFiles implements Closeable {
  /** The files that a comparison of mesh scenarios writes. */
  static final List<String> OF_MESH =
      List.of("requests.csv", "links.csv", "queues.csv", "drops.csv", "runs.csv", "summary.csv");

  /** The measures that came with release 0.4. They stand last, so that no earlier column moves. */
  private static final List<Measure> MEASURES_AT_END =
      List.of(Measure.CACHED, Measure.PROBES, Measure.IMBALANCE);

  private static final List<Measure> MEASURES_BEFORE_HASH =
      Stream.of(Measure.values())
          .filter(measure -> !MEASURES_AT_END.contains(measure) && measure != Measure.LINKS)
          .toList();

  private final Path directory;
  private final Map<String, PrintWriter> open = new LinkedHashMap<>();

  RunFiles(Path directory) {
    this.directory = directory;
  }

  /** Returns a CSV file whose name lacks unsafe characters, such as path separators. */
  public static Path csvFile(Path directory, String name) {
    return directory.resolve(name.replaceAll("[^\\p{L}\\p{N}._=-]", "_") + ".csv");
  }

  void onRun(Variant.Result result) throws IOException {
    VariantRun run = result.run();
    PolicyRun totals = run.totals();
    List<Object> cells =
        new ArrayList<>(List.of(totals.seed(), totals.requests(), totals.failed()));
    MEASURES_BEFORE_HASH.forEach(measure -> cells.add(run.get(measure)));
    cells.addAll(List.of(run.hash(), run.replay()));
    MEASURES_AT_END.forEach(measure -> cells.add(run.get(measure)));
    cells.addAll(
        List.of(
            Provenance.release(),
            Provenance.format(run.variant().inputs()),
            run.get(Measure.LINKS)));
    String columns =
        "seed,requests,failed,"
            + keys(MEASURES_BEFORE_HASH)
            + ",hash,replay,"
            + keys(MEASURES_AT_END)
            + ",release,inputs,links";
    write("runs", columns, run.variant(), cells);
    MeshResult details = result.details();
    if (details != null) {
      writeRequests(run.variant(), totals.seed(), details.requests());
      writeLinks(run.variant(), totals.seed(), details.links());
      writeQueues(run.variant(), totals.seed(), details.history().queues());
      writeDrops(run.variant(), totals.seed(), details.history().drops());
    }
    flush();
  }

  private static String keys(List<Measure> measures) {
    return measures.stream().map(measure -> measure.key).collect(Collectors.joining(","));
  }

  private void writeRequests(Variant variant, long seed, List<RequestResult> requests)
      throws IOException {
    int number = 0;
    for (RequestResult request : requests) {
      write(
          "requests",
          "seed,request,arrived_ms,entry_site,model,node,site,hops,bytes,latency_ms,first_token_ms,input_tokens,cached_tokens,end,relays,path,links,answer_path,drop,late_bytes",
          variant,
          List.of(
              seed,
              number++,
              request.arrivedNanos() / 1e6,
              request.entrySite(),
              request.model(),
              request.node(),
              request.site(),
              request.hops(),
              request.bytes(),
              request.latencyNanos() / 1e6,
              request.firstTokenNanos() < 0 ? Double.NaN : request.firstTokenNanos() / 1e6,
              request.inputTokens(),
              request.cachedTokens(),
              request.outcome(),
              String.join(">", request.relays()),
              String.join(">", request.path()),
              request.links(),
              String.join(">", request.answerPath()),
              request.drop() == null ? "" : request.drop(),
              request.lateBytes()));
    }
  }

  private void writeLinks(Variant variant, long seed, List<LinkTotal> links) throws IOException {
    for (LinkTotal link : links) {
      write(
          "links",
          "seed,from,to,request_bytes,model_bytes,control_bytes,cost,losses",
          variant,
          List.of(
              seed,
              link.from(),
              link.to(),
              link.requestBytes(),
              link.modelBytes(),
              link.controlBytes(),
              link.cost(),
              link.losses()));
    }
  }

  private void writeQueues(Variant variant, long seed, List<MeshHistory.QueueLength> queues)
      throws IOException {
    String columns = "seed,time_ms,queue,site,to,node,length,bytes";
    var _ = table("queues", columns, variant);
    for (MeshHistory.QueueLength queue : queues) {
      write(
          "queues",
          columns,
          variant,
          List.of(
              seed,
              queue.nanos() / 1e6,
              queue.place(),
              queue.site(),
              queue.to(),
              queue.node(),
              queue.length(),
              queue.bytes()));
    }
  }

  private void writeDrops(Variant variant, long seed, List<MeshHistory.Drop> drops)
      throws IOException {
    String columns = "seed,time_ms,site,to,traffic,bytes,reason,request";
    var _ = table("drops", columns, variant);
    for (MeshHistory.Drop drop : drops) {
      write(
          "drops",
          columns,
          variant,
          List.of(
              seed,
              drop.nanos() / 1e6,
              drop.site(),
              drop.to(),
              drop.kind(),
              drop.bytes(),
              drop.reason(),
              drop.request() < 0 ? "" : drop.request()));
    }
  }

  void onEnd(List<PolicySummary> summaries) throws IOException {
    for (PolicySummary summary : summaries) {
      for (Measure measure : PolicySummary.measures(List.of(summary))) {
        Interval own = summary.interval(measure);
        Interval beyond = summary.beyond(measure);
        write(
            "summary",
            "seeds,measure,mean,half,reference,beyond_mean,beyond_half",
            summary.variant,
            List.of(
                summary.runs.size(),
                measure.key,
                own.mean(),
                own.half(),
                summary.reference().name(),
                beyond.mean(),
                beyond.half()));
      }
    }
    flush();
    if (!summaries.get(0).runs.get(0).isOfMesh()) {
      writeRoutingTable(summaries);
    }
  }

  /** Writes the table that is named after a routing scenario: one line per run, grouped by seed. */
  private void writeRoutingTable(List<PolicySummary> summaries) throws IOException {
    StringBuilder text = new StringBuilder("policy,seed,requests,failed,mean_ms,p50_ms,p99_ms\n");
    for (int i = 0; i < summaries.get(0).runs.size(); i++) {
      for (PolicySummary summary : summaries) {
        PolicyRun run = summary.runs.get(i).totals();
        text.append(
            String.format(
                Locale.ROOT,
                "\"%s\",%d,%d,%d,%.3f,%s,%s%n",
                CsvWriter.text(run.policy()).replace("\"", "\"\""),
                run.seed(),
                run.requests(),
                run.failed(),
                run.meanMillis(),
                millis(run.p50Millis()),
                millis(run.p99Millis())));
      }
    }
    Files.writeString(csvFile(directory, summaries.get(0).variant.scenario()), text);
  }

  private static String millis(double value) {
    return Double.isInfinite(value) ? "" : String.format(Locale.ROOT, "%.3f", value);
  }

  /** Returns an open file, which gets its header even if it gets no row. */
  private PrintWriter table(String file, String columns, Variant variant) throws IOException {
    PrintWriter out = open.get(file);
    if (out == null) {
      out = new PrintWriter(Files.newBufferedWriter(csvFile(directory, file)));
      open.put(file, out);
      row(
          out,
          List.of("scenario", "router", "placement"),
          variant.point().keySet(),
          List.of(columns.split(",", -1)));
    }
    return out;
  }

  private void write(String file, String columns, Variant variant, List<?> values)
      throws IOException {
    row(
        table(file, columns, variant),
        List.of(variant.scenario(), variant.router(), variant.placement()),
        variant.point().values(),
        values);
  }

  private static void row(PrintWriter out, Collection<?>... parts) {
    CsvWriter.row(out, Stream.of(parts).flatMap(Collection::stream).map(RunFiles::cell).toList());
  }

  /** Formats a value. A number that is missing or infinite becomes an empty cell. */
  private static String cell(Object value) {
    if (value instanceof Double number) {
      return Double.isFinite(number)
          ? BigDecimal.valueOf(number)
              .setScale(6, RoundingMode.HALF_EVEN)
              .stripTrailingZeros()
              .toPlainString()
          : "";
    }
    if (value instanceof Enum<?> constant) {
      return constant.name().toLowerCase(Locale.ROOT);
    }
    return value instanceof String text ? CsvWriter.text(text) : value.toString();
  }

  private void flush() throws IOException {
    for (Map.Entry<String, PrintWriter> file : open.entrySet()) {
      if (file.getValue().checkError()) {
        throw new IOException(
            csvFile(directory, file.getKey()) + ": cannot be written; is the disk full?");
      }
    }
  }

  @Override
  public void close() {
    open.values().forEach(PrintWriter::close);
  }
}
