// SPDX-License-Identifier: Apache-2.0
/**
 * The sources of pipelines: video through {@code ffmpeg}, and MQTT. Depends on {@code
 * pipelines.mqtt}, {@code resources} and {@code secret}. Start reading at {@link
 * io.rhizome.node.pipelines.sources.InputSource}.
 */
@NullMarked
package io.rhizome.node.pipelines.sources;

import org.jspecify.annotations.NullMarked;
