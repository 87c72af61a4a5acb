// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.input;

import io.rhizome.simulator.data.LatencyMatrix;
import io.rhizome.simulator.graph.Graph;
import io.rhizome.simulator.graph.Link;
import io.rhizome.simulator.graph.Movement;
import io.rhizome.text.Excerpt;
import io.rhizome.text.InputException;
import io.rhizome.text.table.ColumnName;
import io.rhizome.text.table.CsvRecords;
import io.rhizome.text.table.SavedNumbers;
import io.rhizome.text.table.SavedRows;
import io.rhizome.text.table.SavedTable;
import io.rhizome.text.table.SavedTable.Row;
import io.rhizome.text.table.SavedText;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Reads a graph from a table of links, of contacts or of positions. */
final class GraphFile {

  private static final List<String> SITE = List.of("site", "node", "id");

  /** No scenario is longer, so a trace that starts later has the times of a calendar. */
  private static final long WEEK_NANOS = Duration.ofDays(7).toNanos();

  /** Unix times fit, and sums of times do not overflow. */
  private static final double MAX_NANOS = 4e18;

  /** Bounds the memory to about 200 MB. */
  private static final int MAX_POSITIONS = 2_000_000;

  /** These first rows tell whether the file has a header. */
  private static final int SAMPLED_ROWS = 1_000;

  /** A mark that a slip of the finger leaves after a name, as in "madrid." */
  private static final Pattern STRAY_END = Pattern.compile("[.,;:]$");

  private final Path file;
  private final TableCells cells;
  private final List<String> facts = new ArrayList<>();

  /** The first spelling of each name, by its key. */
  private final Map<String, String> spellings = new LinkedHashMap<>();

  /** True if the file has no header, and no separator but spaces. */
  private boolean spaced;

  /** The rows of an edge list without a known header; else null. */
  private @Nullable Unsure unsure;

  private record Unsure(SavedRows rows, List<Row> first) {}

  /** The time in the file that becomes time 0. */
  private long originNanos;

  private int positions;

  /** A file without a header has the columns {@code bare}. */
  private GraphFile(Path file, List<String> bare, Consumer<String> warn) throws IOException {
    this.file = file;
    SavedText text = InputFiles.open(file);
    SavedRows rows = SavedRows.of(text);
    char separator = rows.separator();
    List<Row> lines = firstRows(rows);
    Row header = findHeader(rows, lines, bare);
    if (header == null
        && separator == '\t'
        && lines.stream().noneMatch(row -> hasNameWithSpaces(row.cells(), bare.size()))) {
      // Published edge lists mix tabs and spaces.
      rows = new SavedRows(text, CsvRecords.SPACES, false);
      lines = firstRows(rows);
      header = findHeader(rows, lines, bare);
    }
    if (header != null) {
      cells = TableCells.below(rows, header);
      return;
    }
    cells = TableCells.withoutHeader(rows, bare, Integer.MAX_VALUE);
    spaced = separator == CsvRecords.SPACES;
    facts.add("no header");
    if (bare.size() == 2 && !lines.isEmpty()) {
      unsure = new Unsure(rows, lines);
    }
    if (lines.stream()
        .anyMatch(
            row -> row.cells().stream().skip(bare.size()).anyMatch(cell -> !cell.isEmpty()))) {
      warn.accept(
          "warning: %s: only the first %d cells of a line are read; for more cells or for names with spaces, save it as CSV with a header"
              .formatted(file, bare.size()));
    }
  }

  private static @Nullable Row findHeader(SavedRows rows, List<Row> lines, List<String> bare)
      throws IOException {
    if (lines.isEmpty()) {
      return null;
    }
    if (bare.contains("source")) {
      return GraphHeader.find(rows, lines);
    }
    return lines.stream()
        .limit(SavedTable.MAX_ROWS_TO_HEADER)
        .filter(row -> GraphHeader.hasKey(row, SITE) && GraphHeader.hasKey(row, List.of("x")))
        .findFirst()
        .orElse(GraphHeader.hasKey(lines.get(0), SITE) ? lines.get(0) : null);
  }

  private static List<Row> firstRows(SavedRows rows) throws IOException {
    List<Row> first = new ArrayList<>();
    try (SavedTable.Cursor cursor = rows.open()) {
      for (Row row = cursor.next();
          row != null && first.size() < SAMPLED_ROWS;
          row = cursor.next()) {
        first.add(row);
      }
    }
    return first;
  }

  /**
   * Tests a row that was split at tabs. In an edge list, a third word that is a number or a list of
   * attributes is no part of a name.
   */
  private static boolean hasNameWithSpaces(List<String> row, int columns) {
    if (row.size() < columns) {
      return false;
    }
    String[] words = (row.get(0) + " " + row.get(1)).strip().split(" +", -1);
    return words.length > 2
        && (columns > 2 || !(SavedNumbers.isNumber(words[2]) || words[2].startsWith("{")));
  }

  /** Reads links that always exist, from an edge list or GraphML. */
  static Loaded<Graph> links(Path file, Consumer<String> warn) throws IOException {
    if (InputFiles.open(file).head().contains("<graphml")) {
      return GraphMlFile.read(file);
    }
    GraphFile table = new GraphFile(file, List.of("source", "target"), warn);
    if (table.cells.column("start") >= 0) {
      warn.accept(
          "warning: %s: its times are ignored, so all links always exist; to use them, give the file as `contacts`"
              .formatted(file));
    }
    Loaded<Graph> links = table.readLinks(-1, -1, warn);
    if (table.unsure != null) {
      GraphHeader.requireLink(table.unsure.rows(), table.unsure.first());
    }
    return links;
  }

  /** Reads links that each have a start and an end. */
  static Loaded<Graph> contacts(Path file, Consumer<String> warn) throws IOException {
    GraphFile table = new GraphFile(file, List.of("source", "target", "start_s", "end_s"), warn);
    return table.readLinks(table.column(List.of("start")), table.column(List.of("end")), warn);
  }

  /** Reads positions over time, and links the sites while they are in range. */
  static Loaded<Graph> positions(Path file, double range, Consumer<String> warn)
      throws IOException {
    return new GraphFile(file, List.of("time_s", "site", "x", "y"), warn).readPositions(range);
  }

  private Loaded<Graph> readLinks(int start, int end, Consumer<String> warn) throws IOException {
    int one = column(GraphHeader.ONE);
    int other = column(GraphHeader.OTHER);
    int[] fields =
        LinkFields.KEYS.stream().mapToInt(cells::column).filter(column -> column >= 0).toArray();
    cells.observe(fields);
    if (start >= 0) {
      cells.observe(start, end);
      findOrigin(start);
    }
    List<String> ignored =
        cells.ignored().stream().filter(name -> !ColumnName.of(name).key().equals("end")).toList();
    if (!ignored.isEmpty()) {
      warn.accept(
          "warning: %s: the columns %s are ignored; a link may have rtt_ms, delay_ms, mbit and loss"
              .formatted(file, FileSummary.list(ignored)));
    }
    // Both ends of a contact often record it, each with its own times.
    DistinctLinks graph = new DistinctLinks(/* allowsParallel= */ start >= 0);
    forEachRow(row -> {
      Link.Quality quality = Link.Quality.DEFAULT;
      for (int field : fields) {
        // A matrix writes "inf" for no link. Here it must not become the default.
        String text = cells.text(row, field);
        if (text.equalsIgnoreCase("inf")) {
          throw cells.refusal(row, field, "is not finite; write a number, or remove the line");
        }
        if (!InputFiles.isGap(text)) {
          quality = LinkFields.with(quality, cells.columns().get(field), cells.number(row, field));
        }
      }
      long fromNanos = start < 0 ? 0 : nanos(row, start);
      long untilNanos = cells.text(row, end).isEmpty() ? Link.FOR_EVER : nanos(row, end);
      if (untilNanos < fromNanos) {
        throw cells.refusal(
            row, end, "is before the start; write the time at which the contact ends");
      }
      graph.add(row.line(), name(row, one), name(row, other), fromNanos, untilNanos, quality);
    });
    FileSummary summary = summarize();
    return describe(file, graph.build(summary), summary);
  }

  private Loaded<Graph> readPositions(double range) throws IOException {
    int time = column(List.of("time"));
    int site = column(SITE);
    int x = column(List.of("x"));
    int y = column(List.of("y"));
    cells.observe(time, x, y);
    findOrigin(time);
    Map<String, NavigableMap<Long, Movement.Point>> points = new LinkedHashMap<>();
    forEachRow(row -> {
      if (++positions > MAX_POSITIONS) {
        throw new IllegalArgumentException(
            "has more than %d positions; cut it with head".formatted(MAX_POSITIONS));
      }
      Movement.Point point = new Movement.Point(cells.number(row, x), cells.number(row, y));
      Movement.Point earlier =
          points
              .computeIfAbsent(name(row, site), first -> new TreeMap<>())
              .put(nanos(row, time), point);
      if (earlier != null && !earlier.equals(point)) {
        throw cells.refusal(row, site, "has another position at this time already; remove one");
      }
    });
    Map<String, Movement.Track> tracks = new LinkedHashMap<>();
    points.forEach((name, ofSite) -> tracks.put(name, Movement.Track.through(ofSite)));
    long endNanos = points.values().stream().mapToLong(NavigableMap::lastKey).max().orElse(0);
    Graph graph;
    try {
      graph = Movement.contacts(tracks, range, Math.min(WEEK_NANOS, endNanos));
    } catch (IllegalArgumentException e) {
      throw new InputException(file + ": " + e.getMessage(), e);
    }
    return describe(file, graph, summarize());
  }

  private String name(Row row, int column) {
    String name = cells.name(row, column);
    if (name.isEmpty()) {
      throw cells.refusal(row, column, "is empty; name the site, after a single separator");
    }
    if (spaced && (name.contains(",") || name.contains(";"))) {
      throw cells.refusal(
          row,
          column,
          "holds a separator, but spaces seem to divide the cells; save the file as CSV with a header");
    }
    // Single letters are left alone: a graph may well have the sites a and A.
    String bare = STRAY_END.matcher(name).replaceFirst("");
    String first = spellings.putIfAbsent(bare.length() == 1 ? bare : LatencyMatrix.key(bare), name);
    if (first != null && !first.equals(name)) {
      throw cells.refusal(
          row,
          column,
          "is another spelling of %s; write both alike, or give them different names"
              .formatted(Excerpt.of(first)));
    }
    return name;
  }

  private int column(List<String> keys) {
    int column = cells.column(keys.toArray(String[]::new));
    return column >= 0 ? column : cells.namedColumn(keys.get(0));
  }

  private void findOrigin(int time) throws IOException {
    LongSummaryStatistics times = new LongSummaryStatistics();
    forEachRow(row -> times.accept(nanos(row, time)));
    if (times.getMin() > WEEK_NANOS) {
      originNanos = times.getMin();
      facts.add("its earliest time is time 0");
    }
  }

  private long nanos(Row row, int column) {
    double unit = LinkFields.unitNanos(cells.columns().get(column));
    return Math.round(unit * cells.amount(row, column, 0, MAX_NANOS / unit)) - originNanos;
  }

  private void forEachRow(Consumer<Row> action) throws IOException {
    cells.forEach(row -> {
      try {
        action.accept(row);
      } catch (InputException e) {
        throw e;
      } catch (IllegalArgumentException e) {
        throw new InputException("%s:%d: %s".formatted(file, row.line(), e.getMessage()), e);
      }
    });
  }

  private FileSummary summarize() {
    FileSummary summary = cells.summarize();
    facts.forEach(summary::addFact);
    return summary;
  }

  /** Adds the size of a graph to its summary, and refuses one without links. */
  static Loaded<Graph> describe(Path file, Graph graph, FileSummary summary) {
    if (graph.links().isEmpty()) {
      throw new InputException(
          file + ": gives no link; is it the right file, and for positions the right range?");
    }
    summary.addFact(
        "%d sites and %d two-way links, of which %d exist at time 0"
            .formatted(
                graph.names().size(),
                graph.links().size(),
                graph.links().stream().filter(link -> link.existsAt(0)).count()));
    return new Loaded<>(graph, summary);
  }
}
