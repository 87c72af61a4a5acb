// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.input;

import io.rhizome.simulator.data.RecordedRequest;
import io.rhizome.simulator.scenario.ModelSetup;
import io.rhizome.text.Excerpt;
import io.rhizome.text.InputException;
import io.rhizome.text.table.ColumnName;
import io.rhizome.text.table.SavedTable;
import io.rhizome.text.table.SavedText;
import java.io.IOException;
import java.nio.file.Path;
import java.text.Normalizer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Reads a trace of requests: Mooncake's JSON lines, or any table with a time. */
public final class TraceFile {
  /** Bounds the memory to about 150 MB. */
  private static final int MAX_REQUESTS = 2_000_000;

  private static final List<String> TIME =
      List.of("timestamp", "time", "arrival", "arrivaltime", "arrivedat", "at");

  /** In {@code workload.columns}, this name leaves a column unused. */
  private static final String NONE = "none";

  private final SavedText text;
  private final Map<String, String> named;
  private final Consumer<String> warn;
  private final List<RecordedRequest> requests = new ArrayList<>();

  private TraceFile(SavedText text, Map<String, String> named, Consumer<String> warn) {
    this.text = text;
    this.named = named;
    this.warn = warn;
  }

  /**
   * Returns the requests in the order of their times, the first at 0.
   *
   * @param unit the unit of times that are numbers; if null, that of the format or the column
   * @param columns the user's names of columns, by their usual ones such as {@code input_tokens}
   * @param warn is told of columns that seem to matter but are not used
   */
  public static Loaded<List<RecordedRequest>> read(
      Path file, @Nullable TimeScale unit, Map<String, String> columns, Consumer<String> warn)
      throws IOException {
    return new TraceFile(InputFiles.open(file), columns, warn).read(unit);
  }

  private Loaded<List<RecordedRequest>> read(@Nullable TimeScale unit) throws IOException {
    boolean json =
        text.head().lines().limit(20).anyMatch(line -> line.stripLeading().startsWith("{"));
    if (json && !named.isEmpty()) {
      throw new InputException(
          text.name() + ": has JSON lines, whose fields are fixed; remove workload.columns");
    }
    FileSummary summary = json ? MooncakeLines.read(text, unit, this::add) : readTable(unit);
    if (requests.isEmpty()) {
      throw new InputException(text.name() + ": has no requests; is it the right file?");
    }
    cutFailures(summary);
    if (requests.isEmpty()) {
      throw new InputException(
          text.name() + ": each row has 0 input or 0 output tokens; correct those columns");
    }
    renameModels(summary);
    requests.sort(Comparator.comparingLong(RecordedRequest::nanos));
    long first = requests.get(0).nanos();
    requests.replaceAll(request -> request.at(request.nanos() - first));
    summary.addFact(
        "spans " + FileSummary.time((double) requests.get(requests.size() - 1).nanos()));
    return new Loaded<>(requests, summary);
  }

  private void add(RecordedRequest request) {
    if (requests.size() == MAX_REQUESTS) {
      throw new InputException(
          "%s: has more than %d requests; cut it with head".formatted(text.name(), MAX_REQUESTS));
    }
    requests.add(request);
  }

  private FileSummary readTable(@Nullable TimeScale unit) throws IOException {
    String timeName = named.get("time");
    SavedTable table =
        timeName == null
            ? SavedTable.withAnyOf(text, TIME)
            : SavedTable.withColumn(text, timeName, "has no column " + Excerpt.of(timeName));
    TableCells cells = TableCells.of(table);
    int time = cells.use(table.foundColumn());
    int model = column(cells, "model", "model");
    int site = column(cells, "site", "site", "entrysite", "region", "location");
    int input =
        column(
            cells,
            "input_tokens",
            "inputtokens",
            "contexttokens",
            "requesttokens",
            "prompttokens",
            "inputlength",
            "numprefilltokens");
    int output =
        column(
            cells,
            "output_tokens",
            "outputtokens",
            "generatedtokens",
            "responsetokens",
            "completiontokens",
            "outputlength",
            "numdecodetokens");
    int bytes = column(cells, "bytes", "bytes", "requestbytes", "size");
    if (bytes >= 0 && !ColumnName.of(cells.columns().get(bytes)).unit().matches("|b|bytes?")) {
      throw new InputException(
          "%s: the column %s is not in bytes; convert it, or set workload.columns.bytes to none"
              .formatted(text.name(), Excerpt.of(cells.columns().get(bytes))));
    }
    cells.observe(time, input, output, bytes);
    TraceTimes times =
        new TraceTimes(
            cells, time, FileUnit.of(unit, cells.columns().get(time)), usualUnit(cells, time));
    cells.forEach(row ->
        add(
            new RecordedRequest(
                times.nanos(row),
                cells.name(row, model).intern(),
                cells.name(row, site).intern(),
                cells.count(row, input),
                cells.count(row, output),
                cells.count(row, bytes),
                List.of())));
    if (input < 0 || output < 0) {
      warnOfTokens(cells.ignored());
    }
    FileSummary summary = cells.summarize();
    summary.addFact(times.describe());
    return summary;
  }

  private int column(TableCells cells, String field, String... keys) {
    String name = named.get(field);
    return name == null ? cells.column(keys) : name.equals(NONE) ? -1 : cells.namedColumn(name);
  }

  /** Returns the unit of a published format whose header does not name it, or null. */
  private static @Nullable FileUnit usualUnit(TableCells cells, int time) {
    if (cells.find("arrivedat") == time && cells.find("numprefilltokens") >= 0) {
      return new FileUnit(TimeScale.SECONDS, "as in Vidur's traces", true);
    }
    return cells.find("timestamp") == time
            && cells.find("requesttokens") >= 0
            && cells.find("responsetokens") >= 0
        ? new FileUnit(TimeScale.SECONDS, "as in BurstGPT's traces", true)
        : null;
  }

  private void warnOfTokens(List<String> ignored) {
    List<String> tokens =
        ignored.stream().filter(name -> ColumnName.of(name).key().contains("tok")).toList();
    if (!tokens.isEmpty()) {
      warn.accept(
          "warning: %s: the columns %s are ignored; to use them, set workload.columns.input_tokens and output_tokens"
              .formatted(text.name(), FileSummary.list(tokens)));
    }
  }

  /** A count of 0 marks a failed request, if other requests of that model have such tokens. */
  private void cutFailures(FileSummary summary) {
    Set<String> withInput = models(request -> request.inputTokens() > 0);
    Set<String> withOutput = models(request -> request.outputTokens() > 0);
    int before = requests.size();
    requests.removeIf(request ->
        (request.inputTokens() == 0 && withInput.contains(request.model()))
            || (request.outputTokens() == 0 && withOutput.contains(request.model())));
    summary.cut(before - requests.size(), "with 0 tokens, as failed requests have");
  }

  private Set<String> models(Predicate<RecordedRequest> which) {
    return requests.stream()
        .filter(which)
        .map(RecordedRequest::model)
        .collect(Collectors.toCollection(LinkedHashSet::new));
  }

  /** Gives a name such as {@code meta-llama/Llama-3.1-8B} the form that models have in a mesh. */
  private void renameModels(FileSummary summary) {
    Map<String, String> renamed = new LinkedHashMap<>();
    Map<String, String> owners = new LinkedHashMap<>();
    for (String model : models(request -> !request.model().isEmpty())) {
      String normal = Normalizer.normalize(model, Normalizer.Form.NFKC);
      String name = ModelSetup.validName(normal);
      String other = owners.put(name, normal);
      if (other != null && !other.equals(normal)) {
        throw new InputException(
            "%s: the models %s and %s would both be named '%s'; rename one"
                .formatted(text.name(), Excerpt.of(other), Excerpt.of(model), name));
      }
      if (!name.equals(model)) {
        renamed.put(model, name);
      }
    }
    if (!renamed.isEmpty()) {
      requests.replaceAll(
          request -> request.ofModel(renamed.getOrDefault(request.model(), request.model())));
      summary.addFact(
          "models %s renamed to %s"
              .formatted(FileSummary.list(renamed.keySet()), FileSummary.list(renamed.values())));
    }
  }
}
