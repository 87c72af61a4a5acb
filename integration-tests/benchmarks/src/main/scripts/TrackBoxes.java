// SPDX-License-Identifier: Apache-2.0
import io.rhizome.node.pipelines.objects.Box;
import io.rhizome.node.pipelines.objects.Detection;
import io.rhizome.node.pipelines.objects.Track;
import io.rhizome.node.pipelines.objects.Tracker;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Runs the shipped tracker for compare_trackers.py. Start it with the distribution's libraries.
 *
 * <p>An input line is a frame: its time in milliseconds, then left, top, right, bottom and score of
 * each box. The time 0 begins a new video. An output line has the id of each box, or "-".
 */
public final class TrackBoxes {
  private static final double SURE_SCORE = 0.5;

  public static void main(String[] arguments) throws IOException {
    BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    Tracker tracker = new Tracker(SURE_SCORE);
    for (String line = in.readLine(); line != null; line = in.readLine()) {
      double[] numbers = Arrays.stream(line.split(" ")).mapToDouble(Double::parseDouble).toArray();
      long millis = Math.round(numbers[0]);
      tracker = millis == 0 ? new Tracker(SURE_SCORE) : tracker;
      List<Detection> boxes = new ArrayList<>();
      for (int i = 1; i < numbers.length; i += 5) {
        Box box = new Box(numbers[i], numbers[i + 1], numbers[i + 2], numbers[i + 3]);
        boxes.add(new Detection(box, "person", numbers[i + 4], boxes.size()));
      }
      String[] ids = new String[boxes.size()];
      Arrays.fill(ids, "-");
      for (Track track : tracker.onFrame("" + millis, millis, boxes).seen()) {
        if (track.isConfirmed()) {
          ids[track.last().index()] = track.id();
        }
      }
      System.out.println(String.join(" ", ids));
    }
  }
}
