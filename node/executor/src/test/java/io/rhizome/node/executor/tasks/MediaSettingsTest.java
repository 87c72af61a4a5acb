// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.rhizome.node.executor.ModelFixtures;
import io.rhizome.store.ProcessingStep;
import io.rhizome.store.TaskSpec;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the settings of image processors and speech models. */
class MediaSettingsTest {
  @TempDir Path folder;

  private TestRepository images() throws IOException {
    return new TestRepository(folder, "pixel_values:FP32[-1,3,-1,-1]", "logits:FP32[-1,2]")
        .with("config.json", "{'architectures':['ViTForImageClassification'],'model_type':'vit'}")
        .with("preprocessor_config.json", "{}");
  }

  private TestRepository speech() throws IOException {
    return new TestRepository(folder, "input_values:FP32[-1,-1]", "logits:FP32[-1,-1,3]")
        .with("config.json", "{'architectures':['Wav2Vec2ForCTC']}")
        .with("vocab.json", "{'<pad>':0,'|':1,'A':2}");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          ViTFeatureExtractor        | 'size':[8,6]                        | resize(8,6,bilinear)
          DeiTFeatureExtractor       | 'size':256                          | resize(256,256,bicubic) crop(224,224)
          ConvNextImageProcessorFast | 'size':224                          | resize(256,bicubic) crop(224,224)
          PoolFormerImageProcessor   | 'size':224                          | resize(248,bicubic) crop(224,224)
          LevitImageProcessor        | 'size':{'shortest_edge':224}        | resize(256,bicubic) crop(224,224)
          MobileNetV2ImageProcessor  | 'size':null                         | resize(256,bilinear) crop(224,224)
          TimmImageProcessor         | 'timm_size':{'shortest_edge':235}   | resize(235,bicubic) crop(224,224)
          TimmImageProcessor         | 'timm_size':{'height':9,'width':8}  | resize(9,8,bicubic) crop(224,224)
          DetrFeatureExtractor       | 'size':600                          | fit(600,1333,bilinear)
          EfficientNetImageProcessor | 'image_std':2,'rescale_offset':true | resize(346,346,bicubic) normalize(0,0,0,2,2,2)
          """)
  void readsTheProcessorsPartWithTheDefaultsOfItsClass(String type, String keys, String steps)
      throws IOException {
    images()
        .with(
            "processor_config.json",
            "{'image_processor':{'image_processor_type':'%s','do_rescale':false,'do_normalize':false,%s}}"
                .formatted(type, keys));

    assertThat(ImageProcessor.steps(TaskFiles.in(folder)))
        .isEqualTo(ProcessingStep.parseAll("decode(rgb) " + steps));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          {'image_processor_type':'OwnImageProcessor','size':8}            | 'image_processor_type' is
          {'image_processor_type':'MobileViTImageProcessor','size':288}    | 'do_flip_channel_order' is not set
          {'do_resize':false}                                              | 'do_resize' is false
          {'pad_size':{'height':300,'width':300}}                          | 'pad_size' is
          {'size':{'shortest_edge':8}}                                     | 'do_center_crop' is not set
          """)
  void refusesAtThePushWhatAStoredImageModelMayKeep(String json, String message)
      throws IOException {
    TestRepository repository = images();
    TaskSpec stored = repository.describe();

    repository.with("preprocessor_config.json", json);

    assertThatIllegalArgumentException()
        .isThrownBy(repository::describe)
        .withMessageContaining(message);
    repository.loadStored(stored).close();
  }

  @Test
  void fitsImagesToWholePatchesForYolos() throws Exception {
    ModelTask task =
        images()
            .with(
                "preprocessor_config.json",
                "{'image_processor_type':'YolosImageProcessor','size':40}")
            .push();

    task.run(
        task.example(),
        inputs -> {
          assertThat(inputs.get(0).shape()).containsExactly(1L, 3L, 32L, 32L);
          return List.of(ModelFixtures.floats("logits", List.of(1L, 2L), 0, 1));
        });
  }

  @Test
  void neverNormalizesForMobileVit() throws IOException {
    images()
        .with(
            "preprocessor_config.json",
            "{'image_processor_type':'MobileViTImageProcessor','size':288,'do_flip_channel_order':false}");

    assertThat(ImageProcessor.steps(TaskFiles.in(folder)))
        .extracting(ProcessingStep::op)
        .containsExactly("decode", "resize", "crop", "scale");
  }

  @Test
  void takesTheSamplingRateFromTheProcessorAndAssumesNone() throws Exception {
    TestRepository repository = speech();
    assertThatIllegalArgumentException()
        .isThrownBy(repository::describe)
        .withMessageContaining("'preprocessor_config.json' is missing");

    ModelTask task =
        repository
            .with("processor_config.json", "{'feature_extractor':{'sampling_rate':8000}}")
            .push();

    task.run(
        task.example(),
        inputs -> {
          assertThat(inputs.get(0).shape()).containsExactly(1L, 8_000L);
          return List.of(ModelFixtures.floats("logits", List.of(1L, 1L, 3L), 0, 0, 1));
        });
  }

  @Test
  void spellsAsTheTokenizersSettingsSay() throws IOException {
    speech()
        .with("vocab.json", "{'eng':{},'deu':{'A':0,'/':1,'_':2,'.':3}}")
        .with(
            "tokenizer_config.json",
            "{'target_lang':'deu','pad_token':{'content':'_'},'word_delimiter_token':'/',"
                + "'do_lower_case':true,'clean_up_tokenization_spaces':true}");

    CtcVocabulary vocabulary = new CtcVocabulary(TaskFiles.in(folder));

    assertThat(vocabulary.spell(new int[] {0, 0, 2, 0, 1, 0, 1, 3})).isEqualTo("aa a.");
  }
}
