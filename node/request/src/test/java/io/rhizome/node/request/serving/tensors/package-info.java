// SPDX-License-Identifier: Apache-2.0
@NullMarked
package io.rhizome.node.request.serving.tensors;

import org.jspecify.annotations.NullMarked;
