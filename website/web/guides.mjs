// Short guides below the terminal. Clicking a step types its command into the terminal.
import { pageButton, byId, element } from "./dom.mjs";

const GUIDES = {
  "Deploy an app": [
    "k apply -f examples/web.yaml",
    "k rollout status deployment/web",
    "k get pods,services",
    "k scale deployment web --replicas=6",
  ],
  "Build an image": [
    "docker build -t hello:1 examples/hello",
    "k create deployment hello --image=hello:1",
    "k expose deployment hello --port=80 --type=NodePort",
    "k rollout status deployment/hello && minikube service hello",
  ],
  "Break a shop": [
    "k apply -f examples/shop.yaml",
    "k run load --image=hey -- -z 10m -c 2 -q 5 http://frontend/",
    "k scale deployment db --replicas=0",
    "k scale deployment db --replicas=1",
  ],
};

export function showGuides(run, selected = Object.keys(GUIDES)[0]) {
  byId("guide-names").replaceChildren(
    ...Object.keys(GUIDES).map((name) => {
      const select = () => {
        showGuides(run, name);
        byId("guide-names").querySelector("[aria-pressed=true]").focus();
      };
      return Object.assign(pageButton(name, select, "chip"), { ariaPressed: name === selected });
    }),
  );
  byId("guide").replaceChildren(
    ...GUIDES[selected].map((command) => {
      const step = element("li");
      const click = () => {
        step.className = "done";
        run(command);
      };
      step.append(pageButton(command, click, "step"));
      return step;
    }),
  );
}
