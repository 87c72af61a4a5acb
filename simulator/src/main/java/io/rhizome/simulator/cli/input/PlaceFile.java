// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.input;

import io.rhizome.simulator.data.Position;
import io.rhizome.text.InputException;
import io.rhizome.text.table.ColumnName;
import io.rhizome.text.table.SavedTable;
import io.rhizome.text.table.SavedTable.Row;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Reads a table of places: those of users and data sources, or candidates for sites. */
public final class PlaceFile {
  private static final int MAX_PLACES = 200_000;
  private static final double MAX_AMOUNT = 1e15;
  private static final List<String> NAME = List.of("name", "site", "city", "place");

  /** The name that placement gives to a site's price comes first. */
  private static final String[] PRICE = {"priceperhour", "price", "cost"};

  private static final String[] WEIGHT = {"weight", "requests", "users", "population"};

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
  public static List<Place> demand(Path file, @Nullable String zoneColumn, Consumer<String> warn)
      throws IOException {
    return read(file, WEIGHT, zoneColumn, warn);
  }

  /** Reads candidates; {@code zoneColumn} is null for the usual names. */
  public static List<Place> candidates(
      Path file, @Nullable String zoneColumn, Consumer<String> warn) throws IOException {
    return read(file, PRICE, zoneColumn, warn);
  }

  private static List<Place> read(
      Path file, String[] amountKeys, @Nullable String zoneColumn, Consumer<String> warn)
      throws IOException {
    SavedTable table = SavedTable.withAnyOf(InputFiles.open(file, warn), NAME);
    TableCells cells = new TableCells(table);
    int latitude = cells.column("latitude", "lat");
    int longitude = cells.column("longitude", "lon", "lng", "long");
    int amount = cells.column(amountKeys);
    int zone =
        zoneColumn == null
            ? cells.column("residencyzone", "zone")
            : cells.column(ColumnName.of(zoneColumn).key());
    if (zoneColumn != null && zone < 0) {
      throw new InputException(
          "%s: has no column '%s'; it has %s".formatted(file, zoneColumn, table.columns()));
    }
    if (amount < 0) {
      warn.accept(
          "warning: %s: has no column %s, so each row counts as 1"
              .formatted(file, String.join(" or ", amountKeys)));
    }
    int region = cells.column("region");
    int tier = cells.column("tier");
    int existing = cells.column("existing");
    cells.observe(latitude, longitude, amount);
    List<Place> places = new ArrayList<>();
    cells.forEach(
        row -> {
          if (cells.text(row, table.foundColumn()).isEmpty()) {
            throw cells.refusal(row, table.foundColumn(), "is empty; name the place");
          }
          if (places.size() == MAX_PLACES) {
            throw new InputException(
                "%s: has more than %d places; merge near ones".formatted(file, MAX_PLACES));
          }
          places.add(
              new Place(
                  cells.text(row, table.foundColumn()),
                  latitude < 0 || longitude < 0 ? null : position(cells, row, latitude, longitude),
                  cells.amount(row, amount, 1, MAX_AMOUNT),
                  cells.text(row, zone),
                  cells.text(row, region),
                  cells.text(row, tier),
                  isYes(cells, row, existing)));
        });
    if (places.isEmpty()) {
      throw new InputException(file + ": has no rows below its header");
    }
    return places;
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
