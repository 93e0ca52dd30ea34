<web-app xmlns="https://jakarta.ee/xml/ns/jakartaee" version="6.0" metadata-complete="true">
  <absolute-ordering />

  <!-- Tomcat compiles a JSP by itself, so the site needs no JDK. -->
  <servlet>
    <servlet-name>jsp</servlet-name>
    <servlet-class>org.apache.jasper.servlet.JspServlet</servlet-class>
    <init-param>
      <param-name>development</param-name>
      <param-value>false</param-value>
    </init-param>
  </servlet>
  <servlet>
    <servlet-name>site</servlet-name>
    <jsp-file>/WEB-INF/site.jsp</jsp-file>
    <load-on-startup>1</load-on-startup>
  </servlet>
  <servlet-mapping>
    <servlet-name>site</servlet-name>
    <url-pattern>/login</url-pattern>
    <url-pattern>/report</url-pattern>
    <url-pattern>/s/*</url-pattern>
    <url-pattern>/logins</url-pattern>
    <url-pattern>/admin/login</url-pattern>
    <url-pattern>/login/help</url-pattern>
    <url-pattern>/runs</url-pattern>
    <url-pattern>/ready</url-pattern>
  </servlet-mapping>
</web-app>
