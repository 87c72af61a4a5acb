// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sources;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.rhizome.mesh.v1.QueuedMessage;
import io.rhizome.node.base.queue.DiskQueue;
import io.rhizome.node.pipelines.previous.PreviousQueues;
import io.rhizome.node.pipelines.sinks.SetAsideQueues;
import io.rhizome.node.policy.resources.BacklogLosses;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class MessageBufferTest {
  private static final long BOUND = 64 << 10;

  @TempDir Path pipelines;

  private Path directory;

  private final List<Integer> acknowledged = new ArrayList<>();
  private Optional<String> rule = Optional.empty();
  private BooleanSupplier expectsOlder = () -> false;
  private MessageQueues queues;
  private MessageBuffer buffer;
  private long nanos;
  private int next;
  private int dropped;
  private long clockErrorMillis;
  private MessageOrder order = new MessageOrder();
  private boolean allOpen = true;
  private final PreviousQueues previous =
      new PreviousQueues(() -> List.of(queues), () -> allOpen, () -> nanos);

  @BeforeEach
  void create() throws IOException {
    directory = Files.createDirectory(pipelines.resolve("door"));
    open();
  }

  private void open() throws IOException {
    queues =
        new MessageQueues(
            directory,
            1,
            BOUND,
            () -> rule.or(previous::denialReason),
            () -> expectsOlder.getAsBoolean(),
            order,
            () -> nanos,
            next);
    InputMemory.Share memory = new InputMemory(8 << 20, 1 << 20).newShare();
    buffer = new MessageBuffer(queues, memory, () -> dropped++, () -> nanos, () -> 0);
  }

  private QueuedMessage message(int number) {
    return QueuedMessage.newBuilder()
        .setId(Integer.toString(number))
        .setPayload(ByteString.copyFromUtf8("reading"))
        .setTimeMillis(number + clockErrorMillis)
        .build();
  }

  private void arrive(int count, boolean atMostOnce) {
    List<MessageBuffer.Arrival> arrivals = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      int number = next++;
      arrivals.add(
          new MessageBuffer.Arrival(
              message(number), nanos, atMostOnce, () -> {}, () -> acknowledged.add(number)));
    }
    buffer.add(arrivals);
  }

  private void pass(long timeNanos) {
    nanos += timeNanos;
    buffer.add(List.of());
  }

  /** Gives each message that may start its result, and returns their numbers. */
  private List<Integer> runAll() {
    List<Integer> numbers = new ArrayList<>();
    for (SourceInput input = buffer.poll(); input != null; input = buffer.poll()) {
      numbers.add(Integer.valueOf(input.id()));
      input.acknowledge().run();
    }
    return numbers;
  }

  /** Gives each message that may start its result, and returns the numbers of the late ones. */
  private List<Integer> runAllAndListLate() {
    List<Integer> late = new ArrayList<>();
    for (SourceInput input = buffer.poll(); input != null; input = buffer.poll()) {
      if (input.isOutdated()) {
        late.add(Integer.valueOf(input.id()));
      }
      input.acknowledge().run();
    }
    assertThat(queues.size()).isZero();
    return late;
  }

  /** Goes on at a node, which has the notes of the last one if it has {@code heard} from it. */
  private void moveTo(String node, boolean heard) throws IOException {
    MessageOrder last = order;
    order = new MessageOrder();
    if (heard) {
      order.adopt(last.notes());
    }
    directory = Files.createDirectories(pipelines.resolve(node));
    open();
  }

  /** Queues arriving messages, and returns the records of the whole queue. */
  private List<byte[]> queue(int count) throws IOException {
    arrive(count, false);
    pass(MessageBuffer.PATIENCE_NANOS);
    return queues.own.peek(100, BOUND).stream().map(DiskQueue.Entry::content).toList();
  }

  private static List<Integer> upTo(int end) {
    return IntStream.range(0, end).boxed().toList();
  }

  @Test
  void writesNothingWhileTheModelsKeepUp() {
    for (int burst = 0; burst < 10; burst++) {
      arrive(100, false);
      assertThat(acknowledged).hasSize(100 * burst);
      assertThat(runAll()).hasSize(100);
      pass(MessageBuffer.PATIENCE_NANOS);
    }
    assertThat(acknowledged).isEqualTo(upTo(1_000));
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void storesACrowdWithTheMessageThatRunsAndStartsEachOnce() {
    arrive(20, false);
    SourceInput stuck = Objects.requireNonNull(buffer.poll());
    pass(MessageBuffer.CROWD_NANOS);
    assertThat(acknowledged).isEqualTo(upTo(20));
    assertThat(queues.size()).isEqualTo(20);

    stuck.acknowledge().run();
    assertThat(runAll()).isEqualTo(upTo(20).subList(1, 20));
    assertThat(queues.size()).isZero();

    arrive(1, false);
    assertThat(queues.size()).as("the models keep up again").isZero();
    assertThat(runAll()).containsExactly(20);
    assertThat(acknowledged).isEqualTo(upTo(21));
  }

  @Test
  void aLoneMessageThatWaitsOutlastsACrash() throws IOException {
    arrive(1, false);
    assertThat(buffer.poll()).isNotNull();
    pass(MessageBuffer.PATIENCE_NANOS);
    assertThat(acknowledged).containsExactly(0);
    open();
    assertThat(runAll()).containsExactly(0);
  }

  @Test
  void countsAndReportsWhatExceedsTheBound() {
    for (int i = 0; i < 50; i++) {
      arrive(100, false);
      pass(MessageBuffer.CROWD_NANOS);
    }
    assertThat(dropped).isPositive();
    assertThat(queues.fault().orElseThrow()).contains("lost " + dropped + " messages");
    assertThat(runAll()).isSorted().hasSize(5_000 - dropped);
    pass(Duration.ofMinutes(11).toNanos());
    assertThat(queues.fault()).isEmpty();
  }

  @Test
  void acknowledgesNothingThatTheDiskRefusesUntilTheBrokerWouldDropIt() throws IOException {
    Path obstacle = Files.createFile(directory.resolve(BacklogLosses.OWN_MESSAGES));
    arrive(MessageBuffer.MAX_IN_MEMORY, false);
    pass(MessageBuffer.CROWD_NANOS);
    assertThat(acknowledged).isEmpty();
    assertThat(queues.fault().orElseThrow()).contains("cannot write");

    arrive(5, false);
    assertThat(dropped).isEqualTo(5);

    Files.delete(obstacle);
    pass(MessageBuffer.RETRY_NANOS);
    assertThat(queues.size()).isEqualTo(MessageBuffer.MAX_IN_MEMORY);
    assertThat(runAll()).isEqualTo(upTo(MessageBuffer.MAX_IN_MEMORY));
  }

  @Test
  void keepsMessagesOffADiskThatPolicyExcludes() {
    rule = Optional.of("residencyZones");
    arrive(20, false);
    pass(MessageBuffer.PATIENCE_NANOS);
    assertThat(directory).isEmptyDirectory();
    assertThat(acknowledged).isEmpty();
    assertThat(queues.fault().orElseThrow()).contains("residencyZones");

    assertThat(runAll()).isEqualTo(upTo(20));
    pass(1);
    assertThat(queues.fault()).isEmpty();
  }

  @Test
  void aFormerOwnersMessagesRunFirstOrAreMarkedAsLate() throws IOException {
    next = 10;
    expectsOlder = () -> true;
    arrive(1, false);
    pass(Duration.ofHours(1).toNanos());
    arrive(1, false);
    assertThat(runAll()).isEmpty();
    queues.addMoved(List.of(message(0).toByteArray(), message(1).toByteArray()));
    assertThat(runAll()).containsExactly(0, 1);
    expectsOlder = () -> false;
    assertThat(runAll()).containsExactly(10, 11);

    queues.addMoved(List.of(message(2).toByteArray()));
    assertThat(Objects.requireNonNull(buffer.poll()).isOutdated()).isTrue();
  }

  @Test
  void ownMessagesAreLateAfterTheNewerOnesOfAFormerOwner() throws IOException {
    moveTo("a", false);
    queue(2);
    moveTo("b", false);
    List<byte[]> newer = queue(2);
    moveTo("a", false);
    queues.addMoved(newer);
    assertThat(runAllAndListLate()).containsExactly(0, 1);
  }

  @Test
  void movedMessagesAreLateAfterNewerOnesThatMovedFirst() throws IOException {
    List<byte[]> older = queue(2);
    moveTo("b", true);
    List<byte[]> newer = queue(4);
    moveTo("c", false);
    queues.addMoved(newer.subList(2, 4));
    queues.addMoved(newer.subList(0, 2));
    queues.addMoved(older);
    assertThat(runAllAndListLate()).containsExactly(2, 3, 0, 1);
  }

  @Test
  void messagesAreLateIfAnEarlierRunHasFinishedANewerOneWhateverItsClock() throws IOException {
    clockErrorMillis = Duration.ofDays(1).toMillis();
    List<byte[]> older = queue(2);
    clockErrorMillis = 0;
    moveTo("b", true);
    arrive(1, false);
    assertThat(runAll()).containsExactly(2);
    moveTo("c", true);
    queues.addMoved(older);
    assertThat(runAllAndListLate()).containsExactly(0, 1);
  }

  @Test
  void aNewerMessageThatAnEarlierRunHasOnlyStartedMakesNoneLate() throws IOException {
    List<byte[]> older = queue(2);
    moveTo("b", true);
    queue(2);
    assertThat(buffer.poll()).isNotNull();
    assertThat(buffer.poll()).isNotNull();
    open();
    queues.addMoved(older);
    assertThat(runAllAndListLate()).isEmpty();
  }

  @Test
  void messagesInOrderAreNotLateIfClocksDifferOrStepBack() throws IOException {
    clockErrorMillis = 4_000;
    queue(2);
    clockErrorMillis = 3_000;
    queue(2);
    buffer.onDisconnected();
    clockErrorMillis = 2_000;
    queue(2);
    open();
    clockErrorMillis = 1_000;
    List<byte[]> older = queue(2);
    moveTo("b", true);
    clockErrorMillis = 0;
    queue(2);
    queues.addMoved(older);
    assertThat(runAllAndListLate()).isEmpty();
  }

  @Test
  void arrivalsAreNewerThanAllMessagesThatHaveRunFromANodeWithAFastClock() throws IOException {
    clockErrorMillis = 4_000;
    List<byte[]> older = queue(2);
    moveTo("b", false);
    clockErrorMillis = 0;
    arrive(1, false);
    assertThat(runAll()).containsExactly(2);
    queues.addMoved(older);
    assertThat(runAll()).containsExactly(0, 1);
    queue(2);
    assertThat(runAllAndListLate()).isEmpty();
  }

  @Test
  void aQueueThatIsNotOpenHoldsTheStepBack() {
    allOpen = false;
    assertThat(previous.areEmpty()).isFalse();
    assertThat(previous.sealIfEmpty()).isFalse();
    assertThat(previous.denialReason()).isEmpty();

    allOpen = true;
    assertThat(previous.sealIfEmpty()).isTrue();
    assertThat(new PreviousQueues(List::of, () -> true, () -> nanos).sealIfEmpty()).isTrue();
  }

  @Test
  void theLastMovedMessageRunsFirstIfItComesJustAsTheWaitEnds() {
    next = 10;
    arrive(1, false);
    expectsOlder =
        () -> {
          expectsOlder = () -> false;
          try {
            queues.addMoved(List.of(message(0).toByteArray()));
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
          return false;
        };
    assertThat(runAll()).containsExactly(0, 10);
  }

  @Test
  void theQueuesAreSealedOnlyWhenEmptyAndThenLeaveMessagesToTheBroker() {
    arrive(2, false);
    pass(MessageBuffer.PATIENCE_NANOS);
    assertThat(previous.sealIfEmpty()).isFalse();
    assertThat(previous.denialReason()).isEmpty();
    assertThat(runAll()).containsExactly(0, 1);

    assertThat(previous.sealIfEmpty()).isTrue();
    arrive(20, false);
    pass(MessageBuffer.PATIENCE_NANOS);
    assertThatThrownBy(() -> queues.addMoved(List.of(message(0).toByteArray())))
        .hasMessageContaining("going back");
    assertThat(queues.size()).isZero();
    assertThat(acknowledged).containsExactly(0, 1);

    pass(Duration.ofMinutes(1).toNanos());
    assertThat(queues.size()).as("the node has stayed after all").isEqualTo(20);
  }

  @Test
  void messagesThatWereSetAsideAreLateAndThoseAfterThemAreNot() throws IOException {
    arrive(2, false);
    pass(MessageBuffer.PATIENCE_NANOS);
    open();
    assertThat(Objects.requireNonNull(buffer.poll()).isOutdated()).as("a restart").isFalse();

    new SetAsideQueues(pipelines).scan(List.of());
    open();
    arrive(1, false);
    List<Boolean> late = new ArrayList<>();
    for (SourceInput input = buffer.poll(); input != null; input = buffer.poll()) {
      late.add(input.isOutdated());
    }
    assertThat(late).containsExactly(true, true, false);
  }

  @Test
  void aStopKeepsTheMessagesThatNoBrokerSendsAgain() throws IOException {
    arrive(2, true);
    arrive(2, false);
    buffer.close();
    open();
    assertThat(runAll()).containsExactly(0, 1);
    assertThat(dropped).isZero();
  }

  @Test
  void everyAcknowledgedMessageGetsItsResultInOrderThroughCrashes() throws IOException {
    Random random = new Random(7);
    Deque<SourceInput> running = new ArrayDeque<>();
    int done = 0;
    for (int step = 0; step < 2_000; step++) {
      int event = random.nextInt(100);
      if (event < 20) {
        arrive(random.nextInt(3), false);
      } else if (event < 25) {
        pass(random.nextLong(MessageBuffer.PATIENCE_NANOS));
      } else if (event < 60) {
        Optional.ofNullable(running.size() < 5 ? buffer.poll() : null).ifPresent(running::add);
      } else if (event == 99) {
        running.clear();
        next = acknowledged.size();
        open();
      } else if (!running.isEmpty()) {
        int number = Integer.parseInt(running.element().id());
        assertThat(number).as("step %d", step).isLessThanOrEqualTo(done);
        done = Math.max(done, number + 1);
        running.remove().acknowledge().run();
      }
    }
    running.forEach(input -> input.acknowledge().run());
    assertThat(runAll()).isSorted();
    assertThat(acknowledged).isEqualTo(upTo(next));
    assertThat(queues.size()).isZero();
  }
}
