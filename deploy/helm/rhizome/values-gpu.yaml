# SPDX-License-Identifier: Apache-2.0
# Gives each pod one NVIDIA GPU. Build the image with `deploy/image --gpu cuda rhizome-gpu`, and push it to your registry.
# For AMD or Intel, build it with `--gpu any`, set gpu.groups, and take amd.com/gpu or gpu.intel.com/i915 as the resource.
image:
  repository: rhizome-gpu
gpu:
  count: 1
  resourceName: nvidia.com/gpu
resources:
  # CUDA's libraries take main memory too.
  requests: {cpu: 500m, memory: 4Gi}
  limits: {memory: 8Gi}
tolerations:
  - {key: nvidia.com/gpu, operator: Exists, effect: NoSchedule}
