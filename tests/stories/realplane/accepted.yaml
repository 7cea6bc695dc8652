# Lines of difference that are no fault in any story, each with its reason.
"(reate|elete) (Pod|Claim) .* in StatefulSet": 1.36 begins the sentence with a capital letter
"kubelab (stores this|does not simulate)": kubelab warns of what it does not act upon
