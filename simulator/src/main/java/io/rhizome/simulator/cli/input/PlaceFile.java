// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.input;

import io.rhizome.simulator.data.Position;
import io.rhizome.text.InputException;
import io.rhizome.text.table.SavedTable;
import io.rhizome.text.table.SavedTable.Row;
import io.rhizome.text.table.SavedText;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Locale;
import java.util.LongSummaryStatistics;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Reads a table of places: those of users and data sources, or candidates for sites. */
public final class PlaceFile {
  private static final int MAX_PLACES = 250_000;
  private static final double MAX_AMOUNT = 1e15;
  private static final String[] NAME = {"name", "site", "city", "place"};

  /** The columns of GeoNames' dumps, such as {@code cities500.txt}, which have no header. */
  private static final List<String> GEONAMES =
      List.of(
          ("geonameid,name,asciiname,alternatenames,latitude,longitude,feature class,feature code,country,cc2,"
                  + "admin1,admin2,admin3,admin4,population,elevation,dem,timezone,modified")
              .split(",", -1));

  private static final Pattern GEONAMES_LINE =
      Pattern.compile(
          "\\d+(\\t[^\\t\\n]*){%d}\\t\\d{4}-\\d\\d-\\d\\d".formatted(GEONAMES.size() - 2));

  /** The name that placement gives to a site's price comes first. */
  private static final String[] PRICE = {"priceperhour", "price", "cost"};

  private static final String[] WEIGHT = {"weight", "requests", "users", "population"};

  private static final String[] LATITUDE = {"latitude", "lat"};
  private static final String[] LONGITUDE = {"longitude", "lon", "lng", "long"};

  /**
   * One row. A text that the table lacks is empty.
   *
   * @param amount the weight of a place of demand, or the price of a candidate; by default 1
   * @param existing whether the candidate is a site already
   */
  public record Place(
      String name,
      @Nullable Position position,
      double amount,
      String zone,
      String region,
      String tier,
      boolean existing) {}

  private PlaceFile() {}

  /** Reads users and data sources; {@code zoneColumn} is null for the usual names. */
  public static Loaded<List<Place>> demand(
      Path file, @Nullable String zoneColumn, Consumer<String> warn) throws IOException {
    return read(file, WEIGHT, zoneColumn, warn);
  }

  /** Reads candidates; {@code zoneColumn} is null for the usual names. */
  public static Loaded<List<Place>> candidates(
      Path file, @Nullable String zoneColumn, Consumer<String> warn) throws IOException {
    return read(file, PRICE, zoneColumn, warn);
  }

  private static Loaded<List<Place>> read(
      Path file, String[] amountKeys, @Nullable String zoneColumn, Consumer<String> warn)
      throws IOException {
    SavedText text = InputFiles.open(file);
    TableCells cells =
        GEONAMES_LINE.matcher(text.head()).lookingAt()
            ? TableCells.ofTabs(text, GEONAMES)
            : TableCells.of(SavedTable.withAnyOf(text, List.of(NAME)));
    int name = cells.column(NAME);
    boolean placed = cells.find(LATITUDE) >= 0 && cells.find(LONGITUDE) >= 0;
    int latitude = placed ? cells.column(LATITUDE) : -1;
    int longitude = placed ? cells.column(LONGITUDE) : -1;
    int amount = cells.column(amountKeys);
    int zone =
        zoneColumn == null ? cells.column("residencyzone", "zone") : cells.namedColumn(zoneColumn);
    if (amount < 0) {
      warn.accept(
          "warning: %s: has no column %s, so each row counts as 1"
              .formatted(file, String.join(" or ", amountKeys)));
    }
    // Lists of cities leave the population empty if it is unknown. A price must not be missing.
    boolean mayLack = amount >= 0 && Arrays.equals(amountKeys, WEIGHT);
    int region = cells.column("region");
    int tier = cells.column("tier");
    int existing = cells.column("existing");
    cells.observe(latitude, longitude, amount);
    List<Place> places = new ArrayList<>();
    List<Long> lacking = new ArrayList<>();
    LongSummaryStatistics totals = new LongSummaryStatistics();
    List<Row> likeTotals = new ArrayList<>();
    cells.forEach(row -> {
      if (cells.text(row, name).isEmpty()) {
        throw cells.refusal(row, name, "is empty; name the place");
      }
      if (InputFiles.SUMMARY.matcher(cells.text(row, name)).matches()) {
        // Real places have such names too, but a total has no position.
        if (InputFiles.isGap(cells.text(row, latitude))) {
          totals.accept(row.line());
          return;
        }
        likeTotals.add(row);
      }
      if (places.size() + lacking.size() == MAX_PLACES) {
        throw new InputException(
            "%s: has more than %d places; merge near ones".formatted(file, MAX_PLACES));
      }
      if (mayLack && InputFiles.isGap(cells.text(row, amount))) {
        lacking.add(row.line());
        return;
      }
      places.add(
          new Place(
              cells.text(row, name),
              placed ? position(cells, row, latitude, longitude) : null,
              cells.amount(row, amount, 1, MAX_AMOUNT),
              cells.text(row, zone),
              cells.text(row, region),
              cells.text(row, tier),
              isYes(cells, row, existing)));
    });
    if (places.isEmpty()) {
      throw new InputException(
          file
              + (lacking.isEmpty()
                  ? ": has no rows below its header"
                  : ": no row has a weight; fill or remove that column"));
    }
    FileSummary summary = cells.summarize();
    if (totals.getCount() > 0) {
      summary.cut(
          totals.getCount(), "named like a total or a mean, the first in line " + totals.getMin());
    }
    if (!likeTotals.isEmpty()) {
      Row first = likeTotals.get(0);
      summary.addFact(
          "'%s' in line %d has a position, so it is no total"
              .formatted(cells.text(first, name), first.line()));
    }
    if (!lacking.isEmpty()) {
      summary.cut(lacking.size(), "without a weight, the first in line " + lacking.get(0));
    }
    DoubleSummaryStatistics amounts =
        places.stream().mapToDouble(Place::amount).summaryStatistics();
    summary.addFact(placed ? "positions in degrees" : "no positions");
    summary.addFact(
        "%s from %s to %s"
            .formatted(
                Arrays.equals(amountKeys, WEIGHT) ? "weights" : "prices",
                FileSummary.number(amounts.getMin()),
                FileSummary.number(amounts.getMax())));
    return new Loaded<>(places, summary);
  }

  private static Position position(TableCells cells, Row row, int latitude, int longitude) {
    double north = cells.number(row, latitude);
    double east = cells.number(row, longitude);
    if (Math.abs(north) > 90) {
      throw cells.refusal(row, latitude, "is out of range; write degrees from -90 to 90");
    }
    if (Math.abs(east) > 180) {
      throw cells.refusal(row, longitude, "is out of range; write degrees from -180 to 180");
    }
    return new Position(north, east);
  }

  private static boolean isYes(TableCells cells, Row row, int column) {
    return switch (cells.text(row, column).toLowerCase(Locale.ROOT)) {
      case "yes", "y", "true", "1", "x" -> true;
      case "no", "n", "false", "0", "" -> false;
      default -> throw cells.refusal(row, column, "is neither yes nor no; write one of them");
    };
  }
}
