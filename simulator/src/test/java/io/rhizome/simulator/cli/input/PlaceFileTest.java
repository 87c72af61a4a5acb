// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.input;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.simulator.data.Position;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.assertj.core.api.Assertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PlaceFileTest {
  @TempDir Path directory;

  private Loaded<List<PlaceFile.Place>> read(String text) throws IOException {
    return PlaceFile.demand(
        Files.writeString(directory.resolve("places"), text), null, Assertions::fail);
  }

  @Test
  void aRowOfTotalsIsNoPlace() throws IOException {
    assertThat(read("name,weight\na,1\nb,2\nTotal,3\n").contents())
        .extracting(PlaceFile.Place::name)
        .containsExactly("a", "b");
  }

  @Test
  void aRowWithAPositionIsAPlaceWhateverItsName() throws IOException {
    Loaded<List<PlaceFile.Place>> places =
        read("name,lat,lon,weight\nSum,1,2,5\nMedian,3,4,6\nTotal,,,11\n");

    assertThat(places.contents()).map(PlaceFile.Place::name).containsExactly("Sum", "Median");
    assertThat(places.summary().line())
        .contains("named like a total or a mean, the first in line 4", "'Sum' in line 2");
    String line = "1,Sum,Sum,,42.5,1.5,P,PPL,AD,,08,,,,900,,1033,Europe/Andorra,2024-01-31\n";
    assertThat(read(line.replace(',', '\t')).contents()).hasSize(1);
  }

  @Test
  void readsADumpOfGeoNames() throws IOException {
    String line =
        "1,Aha,Aha,\"A\" town,42.5,1.5,P,PPL,AD,,08,,,,900,,1033,Europe/Andorra,2024-01-31\n";

    assertThat(read(line.replace(',', '\t')).contents())
        .containsExactly(
            new PlaceFile.Place("Aha", new Position(42.5, 1.5), 900, "", "", "", false));
  }

  @Test
  void countsTheCitiesWithoutAPopulation() throws IOException {
    Loaded<List<PlaceFile.Place>> cities =
        read("city,lat,lng,country,population\nA,1,2,X,30\nB,3,4,X,\n");

    assertThat(cities.contents()).map(PlaceFile.Place::name).containsExactly("A");
    assertThat(cities.summary().line())
        .contains(
            "1 rows used, 1 cut (1 without a weight, the first in line 3)", "ignored: 'country'");
  }
}
