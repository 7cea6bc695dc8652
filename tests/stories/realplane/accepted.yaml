# Lines of difference that are no fault in any story, each with its reason.
"(reate|elete) (Pod|Claim) .* in StatefulSet": 1.36 begins the sentence with a capital letter
"kubelab (stores this|does not simulate)": kubelab warns of what it does not act upon
'horizontalpodautoscalers.*(metadata\.generation|status\.observedGeneration): real "\(nothing\)", kubelab 1$': an HPA has a generation in 1.37 (HPAGeneration, pkg/registry/autoscaling/horizontalpodautoscaler/strategy.go)
'statefulsets.*rollingUpdate\.maxUnavailable: real "\(nothing\)", kubelab 1$|describe statefulset .*only kubelab "MaxUnavailable: 1"': the field has a default in 1.37 (MaxUnavailableStatefulSet, pkg/apis/apps/v1/defaults.go)
