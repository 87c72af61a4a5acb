// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.input;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.simulator.graph.Graph;
import io.rhizome.simulator.graph.Link;
import io.rhizome.text.InputException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class GraphFileTest {
  private static final long SECOND = 1_000_000_000L;

  @TempDir Path directory;
  private final List<String> warnings = new ArrayList<>();

  private Path file(String text) throws IOException {
    return Files.writeString(directory.resolve("graph"), text);
  }

  private Graph links(String text) throws IOException {
    return GraphFile.links(file(text), warnings::add).contents();
  }

  @Test
  void readsAnEdgeListWithoutHeaderAndWarnsOfFurtherCells() throws IOException {
    Graph graph = links("# from NetworkX\n0 1 {'weight': 3}\n1\t2 {}\n\n");

    assertThat(graph.names()).containsExactly("0", "1", "2");
    assertThat(graph.links()).hasSize(2);
    assertThat(warnings).singleElement().asString().contains("only the first 2 cells");
  }

  @Test
  void readsTheQualityOfLinksFromATable() throws IOException {
    assertThat(links("source,target,delay_ms,mbit,loss\na,b,5,2.5,0.01\nb,c,,,\n").links())
        .extracting(Link::quality)
        .containsExactly(new Link.Quality(10_000_000, 2_500_000, 0.01), Link.Quality.DEFAULT);
  }

  @Test
  void aHeaderThatLacksAColumnIsNoLink() {
    assertThatThrownBy(() -> links("target,rtt_ms\na,5\n")).hasMessageContaining("column 'source'");
  }

  @Test
  void readsALossInPercent() throws IOException {
    assertThat(links("source,target,loss (%)\na,b,0.5\n").links().get(0).quality().loss())
        .isEqualTo(0.005);
  }

  @Test
  void keepsAFirstLinkWhoseSitesAreNamedLikeColumns() throws IOException {
    assertThat(links("node1,node2\nnode2,node3\n").links()).hasSize(2);
    assertThat(links("node1 node2\nnode2 node3\n").links()).hasSize(2);
    assertThat(links("node1,node2\na,b\n").names()).containsExactly("a", "b");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "u,v~a,b~b,c",
        "u v~a b~b c",
        ",u,v~0,a,b~1,b,c",
        "source target~a b~b c",
        "Site A;Site B~a;b~b;c",
        "FromNodeId\tToNodeId~a\tb~b\tc",
        "source,target~# the core, first~a,b~b,c"
      })
  void readsTheUsualHeaders(String lines) throws IOException {
    assertThat(links(lines.replace('~', '\n')).names()).containsExactly("a", "b", "c");
  }

  @Test
  void sitesMayBeNamedLikeTheColumnsOfAHeader() throws IOException {
    assertThat(links("u,v\nv,w\n").names()).containsExactly("u", "v", "w");
    assertThat(links("source a\na sink\n").names()).containsExactly("source", "a", "sink");
    assertThat(links("h,i\ni,j\nj,k\n").links()).hasSize(3);
  }

  @Test
  void countsTheTwoDirectionsOfALinkAsOne() throws IOException {
    Loaded<Graph> loaded =
        GraphFile.links(file("source,target,rtt_ms,weight\na,b,5,1\nb,a,5,1\n"), warnings::add);

    assertThat(loaded.contents().links()).hasSize(1);
    assertThat(loaded.summary().line()).contains("1 rows used, 1 cut (1 that repeat a link");
    assertThat(warnings).singleElement().asString().contains("the columns 'weight' are ignored");
  }

  @Test
  void contactsMayOverlapUnlessTheyContradictEachOther() throws IOException {
    String contacts = "source,target,start_s,end_s,mbit\na,b,0,10,1\nb,a,5,20,1\na,b,20,30,2\n";

    assertThat(GraphFile.contacts(file(contacts), warnings::add).contents().links()).hasSize(3);
    assertThatThrownBy(() -> GraphFile.contacts(file(contacts + "a,b,15,16,3\n"), warnings::add))
        .hasMessageContaining(":5: the link between 'a' and 'b' appears twice, first in line 2");
  }

  @Test
  void warnsOfFurtherCellsInALaterLine() throws IOException {
    assertThat(links("Boston Albany\nNew York Boston\n").links()).hasSize(2);
    assertThat(warnings).singleElement().asString().contains("only the first 2 cells");
  }

  @Test
  void readsTablesAsPeopleSaveThem() throws IOException {
    for (String text :
        List.of(
            "Boston,Albany\nNew York,Boston\n",
            "sep=;\n\"Boston\";Albany\n;\nNew York;Boston\n",
            "Our links\n\nSource;Target\nBoston;Albany\nNew York;Boston\n")) {
      assertThat(links(text).names()).as(text).containsExactly("Boston", "Albany", "New York");
    }
    assertThat(warnings).isEmpty();
    assertThat(links("0 1 {'a': 1, 'b': 2}\n1 2 {'a': 1, 'b': 2}\n").names()).hasSize(3);
  }

  @Test
  void aDecimalCommaBetweenSpacesIsNoSeparator() throws IOException {
    assertThat(links("a b 0,5\nb c 1.234,5\n").names()).containsExactly("a", "b", "c");
    assertThat(warnings).singleElement().asString().contains("only the first 2 cells");
    assertThat(links("0,1\n1,2\n").names()).containsExactly("0", "1", "2");
    assertThat(links("Site 1,Site 2\nSite 2,Site 3\n").names()).hasSize(3).contains("Site 2");
    assertThat(GraphFile.contacts(file("a b 0,5 2,5\n"), warnings::add).contents().links())
        .containsExactly(new Link(0, 1, SECOND / 2, 5 * SECOND / 2, Link.Quality.DEFAULT));
  }

  @Test
  void aNameBetweenTabsMayHoldSpaces() throws IOException {
    assertThat(links("Boston\tAlbany\nNew York\tBoston\n").names())
        .containsExactly("Boston", "Albany", "New York");
    assertThat(links("Site 1\tSite 2\n").names()).containsExactly("Site 1", "Site 2");
    Path walk = file("0\tmast\t0\t0\n0\tcar 1\t-100\t0\n20\tcar 1\t100\t0\n");
    assertThat(GraphFile.positions(walk, 35, warnings::add).contents().names())
        .containsExactly("mast", "car 1");
    assertThat(warnings).isEmpty();
  }

  @Test
  void readsAnEdgeListThatMixesTabsAndSpaces() throws IOException {
    for (String text :
        List.of(
            "a b\t0.5\nb c\t1 1700000000\n",
            "a\tb 0,5\nb\tc {}\n",
            "a\t\tb\nb\tc\na c\n",
            "a\tb\tslow link\nb\tc\tfast link\n")) {
      assertThat(links(text).names()).as(text).containsExactly("a", "b", "c");
    }
  }

  @Test
  void readsLabelsPositionsAndDefaultsFromGraphMl() throws IOException {
    Graph graph =
        links(
            """
            <graphml xmlns="http://graphml.graphdrawing.org/xmlns">
              <key id="l" for="node" attr.name="label"/>
              <key id="y" for="node" attr.name="Latitude"/>
              <key id="x" for="node" attr.name="Longitude"/>
              <key id="s" for="edge" attr.name="LinkSpeedRaw"><default>1e6</default></key>
              <graph edgedefault="undirected">
                <node id="0"><data key="l">Pole</data><data key="y">90</data><data key="x">0</data></node>
                <edge source="0" target="1"/>
                <node id="1"><data key="l">Gulf</data><data key="y">0</data><data key="x">0</data></node>
                <data key="l">The graph</data>
              </graph>
            </graphml>
            """);

    assertThat(graph.names()).containsExactly("Pole", "Gulf");
    assertThat(graph.links().get(0).quality().rttNanos() / 1_000_000).isEqualTo(152);
    assertThat(graph.links().get(0).quality().bitsPerSecond()).isEqualTo(1_000_000);
  }

  @Test
  void startsATraceOfUnixTimesAtZero() throws IOException {
    Graph graph =
        GraphFile.contacts(
                file("a b 1700000010 1700000030\nb c 1700000000 1700000005\n"), warnings::add)
            .contents();

    assertThat(graph.links())
        .containsExactly(
            new Link(0, 1, 10 * SECOND, 30 * SECOND, Link.Quality.DEFAULT),
            new Link(1, 2, 0, 5 * SECOND, Link.Quality.DEFAULT));
  }

  @Test
  void linksTwoSitesWhileOnePassesTheOther() throws IOException {
    Path walk = file("time_s,node,x,y\n0,mast,0,0\n0,car,-100,0\n20,car,100,0\n");

    assertThat(GraphFile.positions(walk, 35, warnings::add).contents().links())
        .containsExactly(new Link(0, 1, 7 * SECOND, 14 * SECOND, Link.Quality.DEFAULT));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          a b~c | :2: has 1 cells
          Room 1,2~Room 2,3 | :1: target '1,2' holds a separator
          a,,b | :1: target '' is empty
          source,target,delay~a,b,5 | name it delay_ms
          source,target,loss~a,b,5 | :2: loss must be from 0 to 1
          source,other~a,b | has no column 'target'
          a a | gives no link
          source,target,rtt_ms~s1,s2,100~s2,s1,10 | :3: the link between 's2' and 's1' appears twice, first in line 2
          a b~b c~a b | :3: the link between 'a' and 'b' appears twice, first in line 1
          left,right~a,b~b,c | :1: 'left' and 'right' appear in no other line
          source,target~madrid,paris~paris,MADRID | :3: target 'MADRID' is another spelling of 'madrid'
          source,target~madrid,paris~rome,madrid. | :3: target 'madrid.' is another spelling of 'madrid'
          source,target~z\u00fcrich,paris~zu\u0308rich,rome | is another spelling of
          source,target,rtt_ms~a,b,inf | :2: rtt_ms 'inf' is not finite
          a,b,rtt_ms~a,b,5 | has no column 'source'
          <graphml><edge source="a" target="b"/></graphml> | which is missing
          <!DOCTYPE g [<!ENTITY e "x">]><graphml><node id="&e;"/></graphml> | is not valid GraphML
          """)
  void namesTheFaultOfAFile(String lines, String message) {
    assertThatThrownBy(() -> links(lines.replace('~', '\n')))
        .isInstanceOf(InputException.class)
        .hasMessageContaining(message);
  }
}
